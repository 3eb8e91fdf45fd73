'use strict';
// Uses npm's `basho-riak-client`, whose package has no tests: basho-riak-client.js PACKAGE PORT
//
// Its commands are called against the node at a port of 127.0.0.1, and their results are compared.

const assert = require('assert');

const [root, port] = process.argv.slice(2);
const Riak = require(root);
const client = new Riak.Client([`127.0.0.1:${port}`]);

/** Calls a method that takes a callback as its last argument. */
const call = (method, ...args) => new Promise((resolve, reject) => {
    client[method](...args, (error, result) => (error ? reject(new Error(String(error))) : resolve(result)));
});
const execute = (Command, options) => new Promise((resolve, reject) => {
    client.execute(new Command(options, (error, result) => (error ? reject(new Error(String(error))) : resolve(result))));
});

/** Collects the parts of a streamed response. */
const stream = (start) => new Promise((resolve, reject) => {
    const parts = [];
    start((error, part) => {
        if (error) {
            return reject(new Error(String(error)));
        }
        parts.push(part);
        return part.done && resolve(parts);
    });
});

const bucket = 'basho-riak-client';
const sorted = (values) => values.slice().sort();

const tests = {
    async 'the server'() {
        assert.strictEqual(await call('ping'), true);
        assert.match((await call('fetchServerInfo')).node, /@/);
    },
    async 'objects with metadata and indexes'() {
        const object = new Riak.Commands.KV.RiakObject();
        object.setContentType('application/json').setValue({ name: 'Ada' });
        object.addToIndex('email_bin', 'ada@example.com').addToIndex('age_int', 36);
        object.setUserMeta([{ key: 'source', value: 'web' }]);
        await call('storeValue', { bucket, key: 'ada', value: object });
        const { values, vclock } = await call('fetchValue', { bucket, key: 'ada', convertToJs: true });
        assert.deepStrictEqual(values.map((found) => found.getValue()), [{ name: 'Ada' }]);
        assert.strictEqual(values[0].getUserMeta()[0].value, 'web');
        assert.deepStrictEqual(values[0].getIndex('email_bin').map(String), ['ada@example.com']);
        assert(vclock.length > 0);
        const query = { bucket, indexName: 'age_int', rangeStart: 30, rangeEnd: 40, stream: false, returnKeyAndIndex: true };
        const found = await call('secondaryIndexQuery', query);
        assert.deepStrictEqual(found.values.map((value) => [String(value.objectKey), String(value.indexKey)]), [['ada', '36']]);
    },
    async 'generated keys and deletion'() {
        const { generatedKey } = await call('storeValue', { bucket, value: 'text' });
        await call('deleteValue', { bucket, key: generatedKey });
        const deleted = await call('fetchValue', { bucket, key: generatedKey });
        assert.strictEqual(deleted.isNotFound, true);
    },
    async siblings() {
        const place = { bucketType: 'siblings', bucket, key: 'both' };
        await call('storeValue', Object.assign({ value: 'one' }, place));
        await call('storeValue', Object.assign({ value: 'other' }, place));
        const { values, vclock } = await call('fetchValue', place);
        assert.deepStrictEqual(sorted(values.map((value) => String(value.getValue()))), ['one', 'other']);
        const merged = await call('storeValue', Object.assign({ value: 'merged', vclock, returnBody: true }, place));
        assert.strictEqual(merged.values.length, 1);
    },
    async 'conditions of puts'() {
        const put = (key, more) => call('storeValue', Object.assign({ bucket, key, value: 'text' }, more));
        await put('once', { ifNoneMatch: true });
        await assert.rejects(put('once', { ifNoneMatch: true }), /match_found/);
        const { vclock } = await call('fetchValue', { bucket, key: 'once' });
        await put('once', { ifNotModified: true, vclock });
        await assert.rejects(put('once', { ifNotModified: true, vclock }), /modified/);
        await assert.rejects(put('never', { ifNotModified: true, vclock }), /notfound/);
    },
    async 'pages and streams of an index, and a job over it'() {
        const numbers = Array.from({ length: 12 }, (_, number) => number);
        await Promise.all(numbers.map((number) => {
            const object = new Riak.Commands.KV.RiakObject();
            object.setContentType('text/plain').setValue(String(number)).addToIndex('n_int', number);
            // These keys are not UTF-8, as some keys of other clients.
            return call('storeValue', { bucket: 'numbers', key: Buffer.from([0, 255, number]), value: object });
        }));
        const query = { bucket: 'numbers', indexName: 'n_int', rangeStart: 2, rangeEnd: 9, returnKeyAndIndex: true };
        const terms = ({ values }) => values.map((value) => Number(value.indexKey));
        const first = await call('secondaryIndexQuery', Object.assign({ stream: false, maxResults: 5 }, query));
        assert.deepStrictEqual(terms(first), [2, 3, 4, 5, 6]);
        const { continuation } = first;
        const rest = await call('secondaryIndexQuery', Object.assign({ stream: false, maxResults: 5, continuation }, query));
        assert.deepStrictEqual(terms(rest), [7, 8, 9]);
        assert.strictEqual(rest.continuation, null);
        const streamed = await stream((done) => client.secondaryIndexQuery(Object.assign({ stream: true }, query), done));
        assert.deepStrictEqual(streamed.flatMap(terms).sort(), [2, 3, 4, 5, 6, 7, 8, 9]);
        const keys = await stream((done) => client.listKeys({ bucket: 'numbers', stream: true }, done));
        assert.strictEqual(keys.flatMap((part) => part.keys).length, 12);

        const inputs = { bucket: 'numbers', index: 'n_int', start: 2, end: 9 };
        const job = { inputs, query: [{ reduce: { language: 'erlang', module: 'riak_kv_mapreduce', function: 'reduce_count_inputs' } }] };
        const results = await stream((done) => client.execute(new Riak.Commands.MR.MapReduce(JSON.stringify(job), done)));
        assert.deepStrictEqual(results[0].response, [8]);
    },
    async listings() {
        const keys = await call('listKeys', { bucket, stream: false });
        // The deleted key is still there for a moment, as in Riak.
        assert(keys.keys.map(String).includes('ada'));
        const buckets = await call('listBuckets', { stream: false });
        assert(buckets.buckets.map(String).includes(bucket));
        assert.strictEqual((await call('fetchPreflist', { bucket, key: 'ada' })).preflist.length, 3);
    },
    async 'properties of buckets and types'() {
        await call('storeBucketProps', { bucket, nVal: 2, allowMult: true });
        assert.strictEqual((await call('fetchBucketProps', { bucket })).nVal, 2);
        await call('resetBucketProps', { bucket });
        assert.strictEqual((await call('fetchBucketProps', { bucket })).nVal, 3);
        assert.strictEqual((await call('fetchBucketTypeProps', { bucketType: 'counters' })).dataType, 'counter');
    },
    async 'counters, sets and estimates'() {
        const at = (bucketType) => ({ bucketType, bucket, key: 'k' });
        await call('updateCounter', Object.assign({ increment: 5 }, at('counters')));
        await call('updateCounter', Object.assign({ increment: -2 }, at('counters')));
        assert.strictEqual(Number((await call('fetchCounter', at('counters'))).counterValue), 3);
        const { context } = await call('updateSet', Object.assign({ additions: ['a', 'b'] }, at('sets')));
        await call('updateSet', Object.assign({ removals: ['a'], context }, at('sets')));
        assert.deepStrictEqual((await call('fetchSet', at('sets'))).values.map(String), ['b']);
        const { UpdateHll, FetchHll } = Riak.Commands.CRDT;
        await execute(UpdateHll, Object.assign({ additions: ['a', 'b', 'a'] }, at('hlls')));
        assert.strictEqual(Number((await execute(FetchHll, at('hlls'))).cardinality), 2);
    },
    async maps() {
        const place = { bucketType: 'maps', bucket, key: 'k' };
        const op = new Riak.Commands.CRDT.UpdateMap.MapOperation();
        op.incrementCounter('visits', 1).addToSet('tags', 'new').setRegister('name', Buffer.from('Ada')).setFlag('on', true);
        op.map('address').setRegister('city', Buffer.from('London'));
        await call('updateMap', Object.assign({ op }, place));
        const { map } = await call('fetchMap', place);
        assert.deepStrictEqual([Number(map.counters.visits), map.flags.on, String(map.registers.name)], [1, true, 'Ada']);
        assert.strictEqual(String(map.maps.address.registers.city), 'London');
        const { context } = await call('fetchMap', place);
        const removals = new Riak.Commands.CRDT.UpdateMap.MapOperation();
        removals.removeFromSet('tags', 'new').removeRegister('name').map('address').removeRegister('city');
        const remaining = await call('updateMap', Object.assign({ op: removals, context, returnBody: true }, place));
        assert.deepStrictEqual([remaining.map.registers, remaining.map.maps.address.registers], [{}, {}]);
    },
    async errors() {
        await assert.rejects(call('fetchValue', { bucketType: 'nowhere', bucket, key: 'k' }), /type/i);
    },
};

(async () => {
    let failed = 0;
    for (const [name, test] of Object.entries(tests)) {
        try {
            await test();
        } catch (error) {
            failed += 1;
            console.log(`${name} fails: ${error.stack}`);
        }
    }
    console.log(`npm's basho-riak-client: ${Object.keys(tests).length} tests, ${failed} failures`);
    process.exit(failed > 0 ? 1 : 0);
})();
