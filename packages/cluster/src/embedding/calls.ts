import type { KnownOptions } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { ReadConsistency } from '../state-machine-service.ts';
import { EMBEDDING_LIMITS } from './limits.ts';
import type { Asked, CallOptions } from './patience.ts';

/** How a read is asked for. */
export interface ReadOptions extends CallOptions {
  /** 'linearizable' when absent. */
  readonly consistency?: ReadConsistency;
}

const READ_OPTIONS: KnownOptions<ReadOptions> = {
  signal: 'signal',
  timeoutMs: 'time',
  consistency: ['linearizable', 'lease', 'stale'],
};

/** The calls of a cluster that wait. */
export interface Calls extends Readonly<Record<'proposal' | 'read' | 'room' | 'members', Asked>> {
  transfer(target: NodeId): Asked;
}

/** @param timeoutMs the cluster's `requestTimeoutMs` */
export function callsWith(timeoutMs: number | undefined): Calls {
  return {
    proposal: { what: 'the proposal', afterwards: 'mayHappen', timeoutMs },
    read: { what: 'the read', afterwards: 'nothingHappens', known: READ_OPTIONS, timeoutMs },
    room: { what: 'waiting for room', afterwards: 'nothingHappens', timeoutMs },
    members: { what: 'the change of members', afterwards: 'mayHappen', timeoutMs },
    transfer: (target) => ({
      what: `the transfer to node ${target}`,
      afterwards: 'mayHappen',
      timeoutMs: timeoutMs ?? EMBEDDING_LIMITS.transferMsMax,
    }),
  };
}
