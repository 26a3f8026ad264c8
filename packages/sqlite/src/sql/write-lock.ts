/*
 * The replicated lock under which a replica rehearses transactions. These rules decide which log
 * entries take effect, so they are part of the log's format.
 *
 * Leases only decide who goes next. Safety comes from `lastWrite`: a transaction takes effect only
 * on the very state on which it was rehearsed.
 */
import type { CommandContext } from '@bellwether/cluster';
import type { Command, CommandOf } from './command-codec.ts';

export interface Place {
  readonly origin: number;
  /** False for a replica that only waits to send plain writes, which need not exclude others. */
  readonly isExclusive: boolean;
  readonly leaseMs: number;
}

export interface LockState {
  /** The first is the holder. */
  readonly queue: readonly Place[];
  /** The time of the grant, or of the holder's latest entry. */
  readonly renewedMs: number;
  /** Identifies the state while the lock is held: a log index, or a transaction's negative id. */
  readonly lastWrite: number;
  /** Replicas with a blocked write. Their later writes are blocked too, to keep their order. */
  readonly blocked: readonly number[];
}

export const UNLOCKED: LockState = { queue: [], renewedMs: 0, lastWrite: 0, blocked: [] };

/** A replica that never returns stays in the list. */
const BLOCKED_KEPT = 256;

export function isHeldBy({ queue: [holder] }: LockState, origin: number): boolean {
  return holder?.origin === origin && holder.isExclusive;
}

/** A 'join' or 'leave' also says that its proposer has noticed its blocked writes. */
export function afterRequest(
  state: LockState,
  { action, value }: CommandOf<'lock'>,
  context: CommandContext,
): LockState {
  const { origin } = context;
  const current = withLeaseChecked(state, context);
  const { queue } = current;
  const without = (id: number): Place[] => queue.filter((place) => place.origin !== id);
  if (action === 'renew') return current;
  if (action === 'evict') return withQueue(current, without(value), context);
  const unblocked = { ...current, blocked: current.blocked.filter((id) => id !== origin) };
  if (action === 'leave') return withQueue(unblocked, without(origin), context);
  const own = { origin, isExclusive: action === 'joinExclusive', leaseMs: value };
  const at = queue.findIndex((place) => place.origin === origin);
  return withQueue(unblocked, at < 0 ? [...queue, own] : queue.with(at, own), context);
}

/** Whether a write may be executed. */
export function admits(state: LockState, command: Command, context: CommandContext): boolean {
  const { origin, timeMs } = context;
  if ('deadlineMs' in command && timeMs > command.deadlineMs) return false;
  if ('after' in command) return isHeldBy(state, origin) && command.after === state.lastWrite;
  if (state === UNLOCKED) return true;
  const [holder] = state.queue;
  const isTaken = holder !== undefined && holder.isExclusive && holder.origin !== origin;
  return !isTaken && !state.blocked.includes(origin);
}

export function afterBlocked(state: LockState, { origin }: CommandContext): LockState {
  if (state.blocked.includes(origin)) return state;
  return { ...state, blocked: [...state.blocked, origin].slice(-BLOCKED_KEPT) };
}

export function afterWrite(state: LockState, lastWrite: number): LockState {
  return state.queue.length === 0 ? state : { ...state, lastWrite };
}

/** Known before the transaction has an index, so that the next one can build on it. */
export function transactionId(seed: Uint8Array, after: number): number {
  const own = seed.subarray(0, 6).reduce((id, byte) => id * 256 + byte, 0);
  return -1 - ((own + Math.abs(after)) % 2 ** 48);
}

function withLeaseChecked(state: LockState, context: CommandContext): LockState {
  const [holder, ...waiting] = state.queue;
  if (holder === undefined) return state;
  if (holder.origin === context.origin) return { ...state, renewedMs: context.timeMs };
  // A state that was restored into a new cluster may be from its future.
  const hasExpired = Math.abs(context.timeMs - state.renewedMs) > holder.leaseMs;
  return hasExpired ? withQueue(state, waiting, context) : state;
}

function withQueue(state: LockState, queue: readonly Place[], context: CommandContext): LockState {
  if (queue.length === 0 && state.blocked.length === 0) return UNLOCKED;
  if (queue[0]?.origin === state.queue[0]?.origin) return { ...state, queue };
  return { ...state, queue, renewedMs: context.timeMs, lastWrite: context.index };
}
