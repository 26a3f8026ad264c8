// A preloaded agent, which reports each thread that it runs in.
const { writeSync } = require('node:fs');
const { isMainThread } = require('node:worker_threads');

writeSync(1, `agent in ${isMainThread ? 'the main thread' : 'a worker'}\n`);
