/*
 * Entry point of the consensus process: sets V8 flags, then runs consensus-main.ts. V8 accepts
 * Node.js's precompiled built-in modules only while all flags have their defaults, so the large
 * ones are loaded first, which shortens startup.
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
 * Failover code would otherwise be compiled during the failover, and again the next time, because
 * V8 discards bytecode that has not run for a while. So all code is compiled eagerly and kept.
 * Scavenges use one thread: so little survives that coordinating helpers takes longer than the
 * work.
 */
const SETTINGS = ['--no-lazy', '--no-flush-bytecode', '--no-parallel-scavenge'];

/** Signals sent to the process group also reach the service, which decides what happens. */
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);

// Resets the command-line flag, which the heap has already applied.
setFlagsFromString('--initial-old-space-size=0');
for (const name of LARGE_MODULES) process.getBuiltinModule(name);
for (const setting of SETTINGS) setFlagsFromString(setting);
const { run } = await import('./consensus-main.ts');
run();
