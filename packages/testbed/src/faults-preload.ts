/*
 * Loaded into each thread of a node before its own code (NODE_OPTIONS=--import, see NodeFaults). It
 * injects a fault while a file of that name exists in the directory BELLWETHER_TEST_FAULTS, and
 * slows flushes according to BELLWETHER_TEST_FLUSHES. It is not part of the published package, and
 * imports no other file of this one, so that it can be copied.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import type { FlushTimes, NodeFault } from './node-faults.ts';

type Callback = (error: NodeJS.ErrnoException | null) => void;

const POLL_MS = 5;
const directory = process.env['BELLWETHER_TEST_FAULTS'] ?? '/nonexistent';
const fileOf = (fault: NodeFault): string => join(directory, fault);
const isOn = (fault: NodeFault): boolean => fs.existsSync(fileOf(fault));

const flushes = JSON.parse(process.env['BELLWETHER_TEST_FLUSHES'] ?? 'null') as FlushTimes | null;

function usualFlushMs(): number {
  if (flushes === null) return 0;
  const msMax = Math.random() < flushes.longShare ? flushes.longMsMax : flushes.msMax;
  return flushes.msMin + Math.random() * (msMax - flushes.msMin);
}

function slownessMs(): number {
  try {
    return isOn('diskSlow') ? Number(fs.readFileSync(fileOf('diskSlow'), 'utf8')) : usualFlushMs();
  } catch {
    return 0;
  }
}

/** Makes a synchronous flush block its thread for the same delay. */
function blocking(flush: (descriptor: number) => void): (descriptor: number) => void {
  return (descriptor) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, slownessMs());
    flush(descriptor);
  };
}

/**
 * Injects the disk faults into an asynchronous write or flush, whose last argument is a callback.
 */
function disturbed<Args extends unknown[]>(
  operation: (...args: Args) => void,
): (...args: Args) => void {
  const later = (...args: Args): void => {
    if (isOn('diskStuck')) setTimeout(() => later(...args), POLL_MS);
    else operation(...args);
  };
  return (...args) => {
    const delayMs = slownessMs();
    if (isOn('diskFails')) process.nextTick(args.at(-1) as Callback, ioError());
    else if (delayMs > 0) setTimeout(() => later(...args), delayMs);
    else later(...args);
  };
}

function ioError(): NodeJS.ErrnoException {
  return Object.assign(new Error('EIO: i/o error, injected'), { code: 'EIO', errno: -5 });
}

// The consensus runs either in its own process or in a worker of the service's process.
const isConsensus = !isMainThread || process.argv[1]?.endsWith('consensus-process.js');

if (!isConsensus) {
  const spin = (): void => {
    while (isOn('serviceBusy'));
  };
  // Polling would cost an idle service more CPU time than its own work does.
  if (fs.existsSync(directory)) fs.watch(directory, { persistent: false }, spin);
  setImmediate(spin);
} else {
  const { write, fsync, fdatasync, fsyncSync } = fs;
  Object.assign(fs, {
    fsyncSync: blocking(fsyncSync),
    write: disturbed(write as (...args: unknown[]) => void),
    fsync: disturbed(fsync as (...args: unknown[]) => void),
    fdatasync: disturbed(fdatasync as (...args: unknown[]) => void),
  });
  syncBuiltinESMExports();
}
