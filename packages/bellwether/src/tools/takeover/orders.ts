/*
 * What `takeover` asks of the nodes. Each order goes to all of them, and the next only when all have answered:
 *
 *   finish  the old servers have stopped: read their logs, and say what you have
 *   stage   put the best of these states on disk: your own if it is the same, else that of a node which has it
 *   serve   make it your data, and start
 *
 * Until the first `serve` nothing is decided, and ZooKeeper may be started again. From then on every node has the
 * same state on disk, so a takeover that is cut short is completed by ordering `serve` again.
 */
import type { Proof } from '@bellwether/zookeeper-files';
import type { StateSummary } from './last-state.ts';
import type { OldMembers } from './old-members.ts';
import type { Presence } from './old-servers.ts';

/** With what the new cluster begins. */
export interface Plan extends StateSummary {
  /** The index of its first snapshot. */
  readonly index: number;
  /** Whether the logs of a majority were read. */
  readonly isComplete: boolean;
  /** The last that the old leader was heard to have proposed. */
  readonly proposedZxid: number;
}

export interface ServerSighting {
  /** Host and quorum port. */
  readonly name: string;
  readonly presence: Presence;
  /** Without that, a port that refuses may simply be the wrong one. */
  readonly wasSeenRunning: boolean;
}

export interface NodeStatus {
  readonly node: number;
  /** The same on all nodes that can found one cluster. */
  readonly cluster: string;
  readonly phase: 'looking' | 'following' | 'starting' | 'serving';
  readonly leader?: string | undefined;
  /** Why it is looking. */
  readonly trouble?: string | undefined;
  readonly copy?: CopyStatus | undefined;
  readonly members?: OldMembers | undefined;
  readonly servers: readonly ServerSighting[];
  /** Ids of the old servers whose logs it reads. */
  readonly logs: readonly number[];
  /** Why it does not read some that it was given. */
  readonly logTrouble?: string | undefined;
  /** From `starting` on. */
  readonly plan?: Plan | undefined;
}

export interface CopyStatus {
  readonly zxid: string;
  readonly lagMs: number;
  readonly znodes: number;
  readonly sessions: number;
  readonly digest: Proof['digest'];
}

export interface Finished {
  /** undefined: it has nothing. */
  readonly summary?: StateSummary | undefined;
  readonly logs: readonly number[];
  readonly members?: OldMembers | undefined;
  readonly proposedZxid: number;
}

/** Old servers, by host or host:port, of which the operator knows that they are down for good. */
export interface Gone {
  readonly gone: readonly string[];
}

export interface Orders {
  status(order: Gone): Promise<NodeStatus>;
  /** The old servers that may still run. */
  awaited(order: Gone): Promise<readonly string[]>;
  finish(order: Gone): Promise<Finished>;
  /** @param order `from`: the node that has staged it; undefined: this one has the state itself */
  stage(order: { readonly plan: Plan; readonly from?: number }): Promise<void>;
  serve(order: Gone & { readonly plan: Plan }): Promise<void>;
}

export const ORDER_NAMES = ['status', 'awaited', 'finish', 'stage', 'serve'] as const;

export const isGone = (name: string, { gone }: Gone): boolean =>
  gone.some((each) => name === each || name.startsWith(`${each}:`));
