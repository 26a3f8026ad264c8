import type { KnownOptions } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { ReadConsistency } from '../state-machine-service.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import type { CallKind, CallOptions } from '../../service/call-timeout.ts';

/** Options of `read` and `readBarrier`. */
export interface ReadOptions extends CallOptions {
  /** Default: 'linearizable'. */
  readonly consistency?: ReadConsistency;
}

const READ_OPTIONS: KnownOptions<ReadOptions> = {
  signal: 'signal',
  timeoutMs: 'time',
  consistency: ['linearizable', 'lease', 'stale'],
};

/** Describes each kind of call that can time out or be aborted. */
export interface Calls extends Readonly<
  Record<'proposal' | 'read' | 'room' | 'members', CallKind>
> {
  transfer(target: NodeId): CallKind;
}

/** @param timeoutMs the cluster's `requestTimeoutMs` */
export function callsWith(timeoutMs: number | undefined): Calls {
  return {
    proposal: { what: 'the proposal', afterwards: 'mayHappen', timeoutMs },
    read: { what: 'the read', afterwards: 'nothingHappens', known: READ_OPTIONS, timeoutMs },
    room: { what: 'waiting for room', afterwards: 'nothingHappens', timeoutMs },
    members: { what: 'the membership change', afterwards: 'mayHappen', timeoutMs },
    transfer: (target) => ({
      what: `the transfer to node ${target}`,
      afterwards: 'mayHappen',
      timeoutMs: timeoutMs ?? EMBEDDING_LIMITS.transferMsMax,
    }),
  };
}
