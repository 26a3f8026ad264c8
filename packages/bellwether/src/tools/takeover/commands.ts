/*
 * The commands that `takeover` sends to the nodes. Each goes to all nodes, and the next only after
 * all have answered:
 *
 * - finish: the old servers have stopped; read their logs and report the resulting state
 * - stage: write the best state to disk, fetching it from another node if necessary
 * - serve: make the staged state the node's data, and start
 *
 * Until the first `serve` nothing is decided, and ZooKeeper may be restarted. After it, every node
 * has the same state on disk, so an interrupted takeover is completed by sending `serve` again.
 */
import type { Proof } from '@bellwether/zookeeper-files';
import type { StateSummary } from './last-state.ts';
import type { OldMembers } from './old-members.ts';
import type { Presence } from './old-servers.ts';

/** The initial state of the new cluster. */
export interface Plan extends StateSummary {
  /** The index of its first snapshot. */
  readonly index: number;
  /** Whether the logs of a majority were read. */
  readonly isComplete: boolean;
  /** The last zxid that the old leader reported as proposed. */
  readonly proposedZxid: number;
}

export interface ServerPresence {
  /** Host and quorum port. */
  readonly name: string;
  readonly presence: Presence;
  /** If it was never seen running, a refused connection may just mean a wrong port. */
  readonly wasSeenRunning: boolean;
}

export interface NodeStatus {
  readonly node: number;
  /** Must be equal on all initial members. */
  readonly cluster: string;
  readonly phase: 'looking' | 'following' | 'starting' | 'serving';
  readonly leader?: string | undefined;
  /** The reason why it has no leader. */
  readonly trouble?: string | undefined;
  readonly copy?: CopyStatus | undefined;
  readonly members?: OldMembers | undefined;
  readonly servers: readonly ServerPresence[];
  /** Ids of the old servers whose logs it reads. */
  readonly logs: readonly number[];
  /** The reason why some of the given logs are not used. */
  readonly logTrouble?: string | undefined;
  /** Set from the phase `starting` onwards. */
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
  /** undefined if the node has no state. */
  readonly summary?: StateSummary | undefined;
  readonly logs: readonly number[];
  readonly members?: OldMembers | undefined;
  readonly proposedZxid: number;
}

/** Old servers, by host or host:port, that the operator has declared permanently down. */
export interface Gone {
  readonly gone: readonly string[];
}

export interface Commands {
  status(command: Gone): Promise<NodeStatus>;
  /** The old servers that may still be running. */
  awaited(command: Gone): Promise<readonly string[]>;
  finish(command: Gone): Promise<Finished>;
  /** @param command `from` is the node to fetch the state from; undefined if this node has it */
  stage(command: { readonly plan: Plan; readonly from?: number }): Promise<void>;
  serve(command: Gone & { readonly plan: Plan }): Promise<void>;
}

export const COMMAND_NAMES = ['status', 'awaited', 'finish', 'stage', 'serve'] as const;

export const isGone = (name: string, { gone }: Gone): boolean =>
  gone.some((each) => name === each || name.startsWith(`${each}:`));
