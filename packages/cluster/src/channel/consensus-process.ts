/*
 * Where the process of a node's consensus begins: it gives V8 its settings, then runs
 * consensus-main.ts. Node.js has its own modules precompiled, but V8 takes them only while all its
 * settings are the defaults. So these modules are loaded first, which shortens a start.
 */
import { setFlagsFromString } from 'node:v8';

/** Node.js itself loads `cluster` and `dns` when a port is opened. */
const LARGE_MODULES = [
  'cluster',
  'crypto',
  'dns',
  'dns/promises',
  'fs/promises',
  'perf_hooks',
  'tls',
  'zlib',
];

/**
 * What runs only when a leader is lost would be compiled in that very moment, and again the next
 * time, because V8 throws away code that has not run for long: so it compiles all code at once, and
 * keeps it. What is young is collected by one thread: little of it survives, and to have others
 * help takes longer than to do it.
 */
const SETTINGS = ['--no-lazy', '--no-flush-bytecode', '--no-parallel-scavenge'];

/** The service hears of signals to the whole group, and decides what follows. */
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);

// It came with the command line, and the heap has it by now.
setFlagsFromString('--initial-old-space-size=0');
for (const name of LARGE_MODULES) process.getBuiltinModule(name);
for (const setting of SETTINGS) setFlagsFromString(setting);
const { run } = await import('./consensus-main.ts');
run();
