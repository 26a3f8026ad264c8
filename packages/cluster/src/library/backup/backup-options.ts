import type { CallOptions } from '@bellwether/basics';
import type { AnyStateMachine } from '../../shared/state-machine.ts';
import type { SurvivorReport } from './survivors.ts';

/** The contents of a backup. */
export interface BackupInfo {
  /** The source: a server, a `Cluster`, a `ClusterHost`, or an application that has groups. */
  readonly kind: 'server' | 'cluster' | 'host' | 'app';
  readonly clusterId: string;
  /** In ms since 1970. */
  readonly createdMs: number;
  /**
   * The default group comes first. For a `Cluster` it holds the state; for a host, the catalogue.
   */
  readonly groups: readonly BackedUpGroup[];
  /** The groups that could not be read. Absent if there are none. */
  readonly missing?: readonly { readonly name: string; readonly reason: string }[];
  /** The path of a copy of the replaced file, if that was a backup of another history. */
  readonly kept?: string;
}

/** One group in a backup. */
export interface BackedUpGroup {
  /** Null for the default group. */
  readonly name: string | null;
  /** In an application: a database, or a state machine of `app.group`. */
  readonly kind?: 'sqlite' | 'machine' | 'folder';
  /** The nodes that held its replicas; undefined for all nodes. */
  readonly nodes: readonly number[] | undefined;
  /** The last log entry in its state. */
  readonly index: number;
  /** The size of that state in bytes. */
  readonly bytes: number;
}

/** Options of `ClusterHost.backup`. */
export interface HostBackupOptions extends CallOptions {
  /** The groups to back up. Default: all. */
  readonly groups?: readonly string[] | undefined;
}

/** The data directories of stopped nodes, and the state machines that can replay their logs. */
export interface StoppedNodesOptions {
  /**
   * The data directories. One is enough, but only a majority of the voters is sure to have every
   * acknowledged write.
   */
  readonly from: readonly string[];
  /** For the data of a `Cluster`: a new, empty instance. */
  readonly stateMachine?: AnyStateMachine<unknown, unknown, unknown> | undefined;
  /** For the data of a `ClusterHost`: creates a new instance for each group. */
  readonly stateMachineFor?:
    ((name: string) => AnyStateMachine<unknown, unknown, unknown>) | undefined;
  /** As in the nodes' options. */
  readonly skipEntries?: readonly string[] | undefined;
}

/** The data directories of a new cluster. */
export interface NewNodesOptions {
  /** New or empty directories, one per initial member. Each gets the same data. */
  readonly to: string | readonly string[];
  /** The `clusterId` of the new nodes. Default: that of the old ones. */
  readonly clusterId?: string | undefined;
  /** A fencing token that all new ones must exceed. Needed only to go back in time twice. */
  readonly aboveToken?: number | undefined;
}

/** Options of `recoverCluster`. Requires `to`, `inPlace` or both. */
export interface RecoverOptions extends StoppedNodesOptions, Partial<NewNodesOptions> {
  /**
   * Writes the new data into the `from` directories. Their old files move to `before-recovery/`.
   */
  readonly inPlace?: boolean | undefined;
  /** Called before anything is written. Return false to cancel, for example for a dry run. */
  readonly confirm?: ((report: SurvivorReport) => boolean | Promise<boolean>) | undefined;
}

/** The findings and output of a recovery. */
export interface RecoveryResult extends SurvivorReport {
  /** False if `confirm` declined, in which case nothing was changed. */
  readonly recovered: boolean;
  /** With `inPlace`: the directories into which the original files were moved. */
  readonly originals: readonly string[];
}
