//! Orders files by their imports, and reports import cycles.

use super::Graph;

/// How far the search has come with a unit.
#[derive(Clone, Copy)]
enum Visit {
    NotStarted,
    /// The unit is at this index of the path from the root.
    OnPath(usize),
    Ordered,
}

impl Graph {
    /// Orders the units so that each comes after its imports. Reports each import cycle at the import that closes it.
    pub(super) fn order_units(&mut self) {
        let mut visits = vec![Visit::NotStarted; self.units.len()];
        for root in 0..self.units.len() {
            // The path from the root: units, each with the index of its next import.
            let mut stack = Vec::new();
            if self.units[root].is_root() && matches!(visits[root], Visit::NotStarted) {
                visits[root] = Visit::OnPath(0);
                stack.push((root, 0));
            }
            while let Some(&mut (unit, ref mut next)) = stack.last_mut() {
                let import = *next;
                *next += 1;
                match self.units[unit].imports.get(import).copied() {
                    Some(Some(target)) => match visits[target] {
                        Visit::NotStarted => {
                            visits[target] = Visit::OnPath(stack.len());
                            stack.push((target, 0));
                        }
                        Visit::OnPath(from) => {
                            let cycle: Vec<usize> = stack[from..].iter().map(|&(unit, _)| unit).collect();
                            self.report_cycle(&cycle, unit, import);
                        }
                        Visit::Ordered => {}
                    },
                    Some(None) => {}
                    None => {
                        stack.pop();
                        visits[unit] = Visit::Ordered;
                        self.imports_first.push(unit);
                    }
                }
            }
        }
    }

    /// Reports a cycle at the import statement that closes it.
    fn report_cycle(&mut self, cycle: &[usize], unit: usize, import: usize) {
        let names: Vec<&str> =
            cycle.iter().chain(cycle.first()).map(|&unit| self.units[unit].source.name.as_str()).collect();
        let message = format!(
            "circular imports: {}; move what the files share into one that imports neither",
            names.join(" -> ")
        );
        let unit = &self.units[unit];
        let offset = unit.file().and_then(|file| file.imports.get(import)).map_or(0, |import| import.name.span.start);
        let error = unit.source.diagnose(offset, message);
        self.errors.push(error);
    }
}
