import { clearTimer, onceAborted, setTimer } from '@bellwether/basics';
import type { CallOptions } from '@bellwether/cluster';
import { withSteps } from '@bellwether/cluster/internal';
import type { DatabaseClock } from './clock.ts';
import type { DatabaseCluster } from './machine/database-cluster.ts';
import type { DatabaseMachine } from './machine/database-machine.ts';
import type { OpenState } from './machine/open-state.ts';
import type { Outcome } from './sql/writer.ts';
import type { Log } from './timing.ts';
import type { WriteQueue } from './writes/write-queue.ts';

/** A running node and its state machine. */
export interface Node {
  readonly cluster: DatabaseCluster;
  readonly machine: DatabaseMachine;
  /** True if it has no network, so that it will never have a peer. */
  readonly isAlone: boolean;
}

export interface Replica extends Node {
  readonly clock: DatabaseClock;
  /** Every write goes through it, because the write lock may block one. */
  readonly writes: WriteQueue;
}

export function valueOf(outcome: Outcome): unknown {
  if (outcome.ok) return outcome.value;
  throw outcome.error;
}

/** Calls `query` once the state has every write that was acknowledged before. */
export function readCurrent<T>(
  { cluster }: Node,
  query: (state: OpenState) => T,
  options: CallOptions,
): Promise<Awaited<T>> {
  return cluster.read(query, options) as Promise<Awaited<T>>;
}

/** Resolves after `delayMs`, or as soon as the signal aborts. */
export function pause(delayMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      clearTimer(timer);
      stopListening();
      resolve();
    };
    const timer = setTimer(end, delayMs);
    const stopListening = onceAborted(signal, end);
  });
}

/** Like `pause`, but also ends when the machine's control state is no longer `seen`. */
export async function awaitControl(
  { machine }: Replica,
  seen: OpenState['control'] | undefined,
  delayMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  if (machine.state?.control !== seen || signal?.aborted === true) return;
  const ended = new AbortController();
  const end = (): void => ended.abort();
  const stopListening = signal && onceAborted(signal, end);
  machine.once('control', end);
  await pause(delayMs, ended.signal);
  machine.off('control', end);
  stopListening?.();
}

/** Runs steps that change no replicated state under the caller's signal and timeout. */
export function inSteps<T>(
  what: string,
  options: CallOptions,
  steps: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return withSteps({ what, afterwards: 'nothingHappens' }, options, steps);
}

/** For the steps of `openDatabase`. Catching up can take far longer than `requestTimeoutMs`. */
export const untimed = (signal?: AbortSignal): CallOptions => ({ signal, timeoutMs: Infinity });

export type { Log };

/** Without an `onEvent`, warnings go to the process. */
export function logTo(onEvent: ((text: string) => void) | undefined): Log {
  return (text, level) => {
    if (onEvent !== undefined) onEvent(text);
    else if (level === 'warn') process.emitWarning(text, 'DatabaseWarning');
  };
}

export async function* chunksUntil(
  signal: AbortSignal | undefined,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    signal?.throwIfAborted();
    yield chunk;
  }
}

export const ignore = (): void => undefined;
