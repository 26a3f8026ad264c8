#!/usr/bin/env node
const args = process.argv.slice(2);
const startsNothing = args.some((arg) => ['--check', '--help', '-h'].includes(arg));
const startsNode = args[0] === 'serve' && !startsNothing;

const { run } = startsNode ? await import('./cli/start-node.ts') : await import('./cli/run.ts');
const exitCode = await run(args);
// A channel to a parent, a worker or a socket that was left open must not keep a failed start
// alive.
process.exit(exitCode);
