//! The charts of `docs/performance.md`: they compare the codec with other implementations, and the client with other
//! clients.
//!
//! Within a panel, the length of a bar is proportional to its number. A chart has no background, and colours that can
//! be read on white and on black pages.

use std::fmt::Write;
use std::path::Path;

use crate::measure::{Case, Group};

const CHART_WIDTH: f64 = 760.0;
const MARGIN: f64 = 16.0;
/// The width of most bold letters.
const LETTER_WIDTH: f64 = 8.0;
const ROW_HEIGHT: f64 = 22.0;
const HEADING_HEIGHT: f64 = 34.0;

/// A grey with the same contrast to white and to black.
const TEXT_COLOUR: &str = "#757b84";
const OUR_COLOUR: &str = "#e8590c";
const OTHER_COLOUR: &str = "#8794a8";

/// The names of this project's codec and client in the charts.
const OUR_CODEC: &str = "protoc-gen-riak";
const OUR_CLIENT: &str = "riak-client";

/// Bars that are compared with one another.
struct Panel {
    title: &'static str,
    bars: Vec<Bar>,
}

struct Bar {
    name: String,
    value: f64,
    /// The text after the bar.
    text: String,
}

/// Draws both charts into a directory: the codec's from `cases`, and the client's from the lines that its measurement
/// printed.
pub(crate) fn write(dir: &Path, cases: &[Case], calls: &str) -> Result<(), String> {
    for (name, panels) in [("messages.svg", codec(cases)), ("calls.svg", vec![client(calls)?])] {
        let file = dir.join(name);
        std::fs::write(&file, draw(&panels)).map_err(|error| format!("cannot write {}: {error}", file.display()))?;
    }
    Ok(())
}

/// Returns the time of each implementation relative to this project's: the geometric mean of all messages.
fn codec(cases: &[Case]) -> Vec<Panel> {
    let panels = [
        (Group::EncodeNew, "Time to encode a message, relative"),
        (Group::DecodeOwned, "Time to decode a message, relative"),
    ];
    let panel = |(group, title)| {
        let mut names: Vec<&str> = Vec::new();
        let measurements = cases.iter().flat_map(|case| &case.measurements);
        for measurement in measurements.filter(|measurement| measurement.group == group) {
            if !measurement.is_derived() && !names.contains(&library(measurement.contender)) {
                names.push(library(measurement.contender));
            }
        }
        let bars = names.into_iter().filter_map(|name| {
            let ratios = cases.iter().filter_map(|case| {
                let best = |name| {
                    case.best(group, |measurement| library(measurement.contender) == name && !measurement.is_derived())
                        .map(|measurement| measurement.best)
                };
                Some((best(name)? / best("riak")?).ln())
            });
            let ratios: Vec<f64> = ratios.collect();
            #[expect(clippy::cast_precision_loss, reason = "there are a dozen")]
            let value = (ratios.iter().sum::<f64>() / ratios.len() as f64).exp();
            let name = match name {
                "riak" => OUR_CODEC,
                "google-v4" => "protobuf 4",
                name => name,
            };
            value.is_finite().then(|| Bar { name: name.to_owned(), value, text: format!("{value:.1}") })
        });
        let mut bars: Vec<Bar> = bars.collect();
        bars.sort_by(|a, b| a.value.total_cmp(&b.value));
        Panel { title, bars }
    };
    panels.map(panel).into()
}

/// Returns the library that a contender uses. Some libraries have several contenders.
fn library(contender: &str) -> &str {
    ["riak", "prost"].into_iter().find(|name| contender.starts_with(name)).unwrap_or(contender)
}

/// Reads the calls per second of each client with 256 in flight, relative to the best other client. This project's
/// client has one connection, and each other client has the number of connections with which it is fastest.
fn client(lines: &str) -> Result<Panel, String> {
    let mut bars: Vec<Bar> = Vec::new();
    for line in lines.lines() {
        let ["table", _, _, connections, contender, calls, ..] = line.split('\t').collect::<Vec<_>>()[..] else {
            continue;
        };
        let name = match contender.trim_end_matches('+').split_once(':') {
            Some(("npm", name)) => format!("{name} (Node.js)"),
            Some(("pypi", name)) => format!("{name} (Python)"),
            Some((_, name)) => format!("{name} (Rust)"),
            None if contender == "riak-cluster" && connections == "1" => OUR_CLIENT.to_owned(),
            None => continue,
        };
        let value: f64 = calls.parse().map_err(|_| format!("the client's measurement says `{line}`"))?;
        match bars.iter_mut().find(|bar| bar.name == name) {
            Some(bar) => bar.value = bar.value.max(value),
            None => bars.push(Bar { name, value, text: String::new() }),
        }
    }
    let others = bars.iter().filter(|bar| bar.name != OUR_CLIENT).map(|bar| bar.value);
    let best = others.fold(0.0, f64::max);
    if best == 0.0 || bars.iter().all(|bar| bar.name != OUR_CLIENT) {
        return Err("the client's measurement has nothing to compare".to_owned());
    }
    for bar in &mut bars {
        bar.value /= best;
        bar.text = format!("{:.1}", bar.value);
    }
    bars.sort_by(|a, b| b.value.total_cmp(&a.value));
    Ok(Panel { title: "Calls a second with 256 in flight, to a server that responds at once, relative", bars })
}

/// Returns the width of the longest name and of the longest number, with a margin.
#[expect(clippy::cast_precision_loss, reason = "they are short")]
fn widths(bars: &[Bar]) -> [f64; 2] {
    let width = |text: fn(&Bar) -> &str| {
        bars.iter().map(|bar| text(bar).len()).max().unwrap_or_default() as f64 * LETTER_WIDTH + MARGIN
    };
    [width(|bar| &bar.name), width(|bar| &bar.text)]
}

/// Draws panels side by side.
#[expect(clippy::cast_precision_loss, reason = "there are a few")]
fn draw(panels: &[Panel]) -> String {
    let rows = panels.iter().map(|panel| panel.bars.len()).max().unwrap_or_default();
    let height = HEADING_HEIGHT + rows as f64 * ROW_HEIGHT + MARGIN / 2.0;
    let each = (CHART_WIDTH - MARGIN * (panels.len() as f64 - 1.0)) / panels.len() as f64;
    let titles: Vec<&str> = panels.iter().map(|panel| panel.title).collect();
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{CHART_WIDTH}\" height=\"{height}\" viewBox=\"0 0 {CHART_WIDTH} {height}\" \
         role=\"img\" font-family=\"system-ui, sans-serif\" font-size=\"13\" fill=\"{TEXT_COLOUR}\">\n<title>{}</title>\n",
        titles.join("; ")
    );
    for (index, panel) in panels.iter().enumerate() {
        let left = index as f64 * (each + MARGIN);
        let [labels, numbers] = widths(&panel.bars);
        let full = each - labels - numbers;
        let longest = panel.bars.iter().map(|bar| bar.value).fold(f64::MIN_POSITIVE, f64::max);
        // Writing to a string never fails.
        let _ = writeln!(out, "<text x=\"{left}\" y=\"18\" font-weight=\"bold\">{}</text>", panel.title);
        for (row, bar) in panel.bars.iter().enumerate() {
            let (top, length) = (HEADING_HEIGHT + row as f64 * ROW_HEIGHT, full * bar.value / longest);
            let (x, text) = (left + labels, top + 12.0);
            let is_ours = [OUR_CODEC, OUR_CLIENT].contains(&bar.name.as_str());
            let (colour, weight) = if is_ours { (OUR_COLOUR, "bold") } else { (OTHER_COLOUR, "normal") };
            let _ = writeln!(
                out,
                "<text x=\"{:.1}\" y=\"{text}\" text-anchor=\"end\" font-weight=\"{weight}\">{}</text>\
                 <rect x=\"{x:.1}\" y=\"{top}\" width=\"{length:.1}\" height=\"16\" rx=\"2\" fill=\"{colour}\"/>\
                 <text x=\"{:.1}\" y=\"{text}\" font-weight=\"{weight}\">{}</text>",
                x - 8.0,
                bar.name,
                x + length + 6.0,
                bar.text
            );
        }
    }
    out + "</svg>\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_best_contender_of_a_library_counts() {
        let mut case = Case::new("a", 1, vec![0; 8]);
        for (contender, best) in [("riak", 100.0), ("riak-derived", 1.0), ("prost", 500.0), ("prost-bytes", 250.0)] {
            case.add(Group::DecodeOwned, contender, || ());
            case.measurements.last_mut().unwrap().best = best;
        }
        let panels = codec(&[case]);
        let bars: Vec<(&str, &str)> = panels[1].bars.iter().map(|bar| (bar.name.as_str(), bar.text.as_str())).collect();
        assert_eq!(bars, [(OUR_CODEC, "1.0"), ("prost", "2.5")]);
        let chart = draw(&panels);
        let [labels, numbers] = widths(&panels[1].bars);
        let full = (CHART_WIDTH - MARGIN) / 2.0 - labels - numbers;
        assert!(chart.contains(&format!("width=\"{full:.1}\"")), "the slowest takes all: {chart}");
        assert!(chart.contains(&format!("width=\"{:.1}\"", full / 2.5)), "{chart}");
    }

    #[test]
    fn the_best_number_of_connections_of_a_client_counts() {
        let lines = "section\tserver\n\
            table\tinstant\t256\t1\triak-cluster\t1234567\t1\n\
            table\tinstant\t256\t8\triak-cluster\t9999999\t1\n\
            table\tinstant\t256\t1\tfloor\t9999999\t1\n\
            table\tinstant\t256\t8\tcrate:riak-async\t70000\t1\n\
            table\tinstant\t256\t256\tcrate:riak-async+\t81234\t1\n";
        let bars = client(lines).unwrap().bars;
        let bars: Vec<(&str, &str)> = bars.iter().map(|bar| (bar.name.as_str(), bar.text.as_str())).collect();
        assert_eq!(bars, [(OUR_CLIENT, "15.2"), ("riak-async (Rust)", "1.0")]);
        assert!(client("").is_err());
    }
}
