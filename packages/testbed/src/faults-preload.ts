/*
 * Loaded before a node's own code, into each of its threads (NODE_OPTIONS=--import, see
 * NodeFaults): makes it fail while a file of that name lies in the directory
 * BELLWETHER_TEST_FAULTS, and slows its flushes as BELLWETHER_TEST_FLUSHES says. Nothing of it is in
 * what people install. It imports no other file of this package, so that it can be copied.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import type { FlushTimes, NodeFault } from './node-faults.ts';

type Callback = (error: NodeJS.ErrnoException | null) => void;

const LOOK_MS = 5;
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

/** A synchronous flush blocks its thread for as long. */
function blocking(flush: (descriptor: number) => void): (descriptor: number) => void {
  return (descriptor) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, slownessMs());
    flush(descriptor);
  };
}

/** What writes or flushes, by the consensus thread, which has the disk: the callback comes last. */
function disturbed<Args extends unknown[]>(
  operation: (...args: Args) => void,
): (...args: Args) => void {
  const later = (...args: Args): void => {
    if (isOn('diskStuck')) setTimeout(() => later(...args), LOOK_MS);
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

// In a process of its own, or in a worker of the one that has the service.
const isConsensus = !isMainThread || process.argv[1]?.endsWith('consensus-process.js');

if (!isConsensus) {
  const timer = setInterval(() => {
    while (isOn('serviceBusy'));
  }, LOOK_MS);
  timer.unref();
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
