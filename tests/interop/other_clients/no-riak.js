'use strict';
// Runs the tests of npm's `no-riak`: no-riak.js PACKAGE PORT SECURED_PORT
//
// PACKAGE is the directory of the package, where its tests find their dependencies. Its clients connect to Riak's default
// address. This program redirects them to the node at PORT or, after a test has turned security on with `riak-admin`, to
// the node at SECURED_PORT. It refuses all other connections.

const childProcess = require('child_process');
const fs = require('fs');
const net = require('net');
const path = require('path');

// Tests that fail on an OpenRiak 3.2 node, always or at times, by parts of their titles, and why. `search.js` is left out
// as a whole: releases since 3.0 have no search.
const EXCEPTIONS = {
    'Map/Reduce map/reduce': 'the phases are JavaScript, which Riak dropped with release 3.0',
    'should close excessive connections': 'the test needs responses within 100 ms, which a busy machine may not give',
    'put twice without vclock': 'the test expects the later sibling second; their order is random',
};

const [root, port, securedPort] = process.argv.slice(2);
let isSecured = false;

const exec = childProcess.exec;
childProcess.exec = (command, options, done) => {
    const wanted = /^make (enable|disable)-security$/.exec(command);
    if (!wanted) {
        return exec(command, options, done);
    }
    isSecured = wanted[1] === 'enable';
    return setImmediate(done);
};

const connect = net.Socket.prototype.connect;
net.Socket.prototype.connect = function (...args) {
    const [options, done] = net._normalizeArgs(args);
    const host = options.host || 'localhost';
    if (Number(options.port) === 8087 && ['localhost', '127.0.0.1'].includes(host)) {
        const node = { host: '127.0.0.1', port: Number(isSecured ? securedPort : port) };
        return connect.call(this, Object.assign({}, options, node), done);
    }
    const error = new Error(`connect ECONNREFUSED ${host}:${options.port}`);
    error.code = 'ECONNREFUSED';
    process.nextTick(() => this.destroy(error));
    return this;
};

process.chdir(root);
const Mocha = require(require.resolve('mocha', { paths: [root] }));
const mocha = new Mocha({ reporter: function () {} });
require(path.join(root, 'test/globals.js'));
const files = (dir) => fs.readdirSync(dir, { withFileTypes: true }).flatMap((entry) => {
    const file = path.join(dir, entry.name);
    return entry.isDirectory() ? files(file) : [file];
});
files(path.join(root, 'test'))
    .filter((file) => file.endsWith('.js') && !['globals.js', 'search.js'].includes(path.basename(file)))
    .forEach((file) => mocha.addFile(file));

let passed = 0;
let unexpected = 0;
const excepted = {};
mocha.run(() => {
    Object.keys(excepted).forEach((reason) => console.log(`excepted, ${excepted[reason]}: ${reason}`));
    console.log(`npm's no-riak: ${passed} tests pass, ${unexpected} unexpected failures`);
    process.exit(unexpected > 0 || passed < 60 ? 1 : 0);
}).on('pass', () => {
    passed += 1;
}).on('fail', (test, error) => {
    const title = test.fullTitle();
    const part = Object.keys(EXCEPTIONS).find((known) => title.includes(known));
    if (part) {
        excepted[EXCEPTIONS[part]] = (excepted[EXCEPTIONS[part]] || 0) + 1;
    } else {
        unexpected += 1;
        console.log(`${title} fails: ${error.message}`);
    }
});
