"""Runs the tests of PyPI's `riak` on the node at a port of 127.0.0.1: riak-python.py PORT

The package is from 2016. This program restores the names that the standard library has moved or removed since
then, so that the package runs unchanged. No test connects to anything but the node.
"""

import collections
import collections.abc
import os
import socket
import sys
import unittest

# Modules whose tests talk to a node, except for those for Riak TS and search, which an OpenRiak 3.2 node does not serve,
# and for HTTP, which `riak-node` does not serve.
MODULES = ["2i", "btypes", "client", "datatypes", "kv", "mapreduce"]

# Tests that fail on an OpenRiak 3.2 node, by parts of their names, and why.
JAVASCRIPT = "the phases are JavaScript, which Riak dropped with release 3.0"
EXCEPTIONS = {
    "JSMapReduceTests": JAVASCRIPT,
    "MapReduceAliasTests": JAVASCRIPT,
    "MapReduceStreamTests": JAVASCRIPT,
    "test_pool_close": "the test looks for a pool of HTTP connections, which a client of this protocol lacks",
    "should_use_default_mimetype": "the test stores a file that the package leaves out",
}

port = int(sys.argv[1])

for name in ["Iterable", "Mapping", "Sequence", "Set", "Sized"]:
    setattr(collections, name, getattr(collections.abc, name))
namedtuple = collections.namedtuple
collections.namedtuple = lambda *args, verbose=False, **named: namedtuple(*args, **named)

connect = socket.socket.connect


def connect_to_the_node(self, address):
    if address[:2] != ("127.0.0.1", port):
        raise ConnectionRefusedError(f"{address} is not the node")
    return connect(self, address)


socket.socket.connect = connect_to_the_node

os.environ["RIAK_TEST_PB_PORT"] = str(port)
for part in ["BTYPES", "CLIENT", "DATATYPES", "INDEXES", "KV", "MAPREDUCE", "POOL", "RESOLVE"]:
    os.environ[f"RUN_{part}"] = "1"


def exception(test):
    return next((reason for part, reason in EXCEPTIONS.items() if part in test.id()), None)


names = [f"riak.tests.test_{module}" for module in MODULES]
result = unittest.TextTestRunner(verbosity=0, stream=open(os.devnull, "w")).run(
    unittest.defaultTestLoader.loadTestsFromNames(names)
)
failures = result.failures + result.errors
unexpected = [(test, trace) for test, trace in failures if not exception(test)]
for test, trace in unexpected:
    print(f"{test.id()} fails: {trace.strip().splitlines()[-1]}")
for reason in sorted({exception(test) for test, _ in failures} - {None}):
    print(f"excepted, {sum(exception(test) == reason for test, _ in failures)}: {reason}")
print(f"PyPI's riak: {result.testsRun} tests, {len(unexpected)} unexpected failures")
sys.exit(bool(unexpected) or result.testsRun < 150)
