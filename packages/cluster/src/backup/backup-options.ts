import type { CallOptions } from '@bellwether/basics';
import type { StateMachine } from '../state-machine.ts';
import type { SurvivorReport } from './survivors.ts';

/** What a backup holds. */
export interface BackupInfo {
  /** What wrote it: a server, a `Cluster` or a `ClusterHost`. */
  readonly kind: 'server' | 'cluster' | 'host';
  readonly clusterId: string;
  /** In ms since 1970. */
  readonly createdMs: number;
  /** The default group first. That of a `Cluster` has the state; that of a host lists the others. */
  readonly groups: readonly BackedUpGroup[];
}

/** One group in a backup. */
export interface BackedUpGroup {
  /** Null for the default group. */
  readonly name: string | null;
  /** The nodes on which it lived; undefined for all of them. */
  readonly nodes: readonly number[] | undefined;
  /** The last log entry in its state. */
  readonly index: number;
  /** The size of that state. */
  readonly bytes: number;
}

/** How a host takes a backup. */
export interface HostBackupOptions extends CallOptions {
  /** Only these groups; all when absent. */
  readonly groups?: readonly string[] | undefined;
}

/** The data directories of stopped nodes, and the state machines that can replay their logs. */
export interface StoppedNodesOptions {
  /** Those of a majority of the voters have every acknowledged write; one is enough to go on. */
  readonly from: readonly string[];
  /** For the data of a `Cluster`: a new one, without state. */
  readonly stateMachine?: StateMachine<unknown, unknown, unknown> | undefined;
  /** For the data of a `ClusterHost`: makes a new one for each group. */
  readonly stateMachineFor?:
    ((name: string) => StateMachine<unknown, unknown, unknown>) | undefined;
  /** As in the nodes' options. */
  readonly skipEntries?: readonly string[] | undefined;
}

/** The data directories of a new cluster. */
export interface NewNodesOptions {
  /** New or empty directories; each gets the same data, for one initial member. */
  readonly to: string | readonly string[];
  /** The `clusterId` of the new nodes; that of the old ones when absent. */
  readonly clusterId?: string | undefined;
  /** The highest fencing token that was in use: new ones are higher. Needed only to go back twice. */
  readonly aboveToken?: number | undefined;
}

/** How a cluster is recovered. It needs `to`, `inPlace` or both. */
export interface RecoverOptions extends StoppedNodesOptions, Partial<NewNodesOptions> {
  /** The directories in `from` get the new data. Their files move to `before-recovery/` in them. */
  readonly inPlace?: boolean | undefined;
  /** Decides, before anything is written, whether to go on. Return false for a dry run. */
  readonly confirm?: ((report: SurvivorReport) => boolean | Promise<boolean>) | undefined;
}

/** What a recovery found, and what it wrote. */
export interface RecoveryResult extends SurvivorReport {
  /** False when `confirm` declined: nothing was changed. */
  readonly recovered: boolean;
  /** With `inPlace`: the directories into which the original files were moved. */
  readonly originals: readonly string[];
}
