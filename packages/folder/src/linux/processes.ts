/* Calls on processes that Node.js lacks. */
import type * as Ffi from 'node:ffi';
import { declareCall, foreign } from './libc.ts';

const PRIO_PGRP = 1;

const setpriority = declareCall('setpriority', 'i32', 'u32', 'i32');

const getAffinity = declareCall('sched_getaffinity', 'i32', 'u64', 'buffer');
const setAffinity = declareCall('sched_setaffinity', 'i32', 'u64', 'buffer');

/** The most CPUs that Linux supports. */
const CPUS_MAX = 8_192;

/** The CPUs on which the calling thread may run. It is empty if that cannot be found out. */
export function threadCpus(): number[] {
  const mask = new Uint8Array(CPUS_MAX / 8);
  getAffinity(0, BigInt(mask.length), mask);
  return [...Array(CPUS_MAX).keys()].filter((cpu) => mask[cpu >> 3]! & (1 << (cpu & 7)));
}

/** Sets them, as far as that is permitted. Processes that the thread starts inherit them. */
export function setThreadCpus(cpus: readonly number[]): void {
  const mask = new Uint8Array(CPUS_MAX / 8);
  for (const cpu of cpus) mask[cpu >> 3]! |= 1 << (cpu & 7);
  setAffinity(0, BigInt(mask.length), mask);
}

/** Sets the niceness of all threads of a process group at once, as far as that is permitted. */
export function setGroupNiceness(group: number, niceness: number): void {
  setpriority(PRIO_PGRP, group, niceness);
}

/**
 * Sends SIGSTOP to one thread. A signal to its process reaches only one thread, and the others keep
 * running until that one has got the CPU, or has come back from a disk that hangs.
 */
export type StopThread = (pid: number, thread: number) => void;

/** It also runs as text, so it must use nothing from outside. */
function threadStopper(ffi: typeof Ffi): StopThread {
  // A library remembers one signature for each name, so this has its own.
  const library = new ffi.DynamicLibrary(null);
  // musl has no function for tgkill.
  const [tgkill, sigstop] = [process.arch === 'x64' ? 234n : 131n, 19n];
  const syscall = library.getFunction('syscall', {
    return: 'i64',
    arguments: ['i64', 'i64', 'i64', 'i64'],
  }) as (...values: bigint[]) => bigint;
  return (pid, thread) => void syscall(tgkill, BigInt(pid), BigInt(thread), sigstop);
}

let stopper: StopThread | undefined;

export const stopThread: StopThread = (pid, thread) =>
  (stopper ??= threadStopper(foreign().ffi))(pid, thread);

/** An expression for `stopThread`, for a process that loads no file. */
export const stopThreadText = (): string => `(${String(threadStopper)})(require('node:ffi'))`;
