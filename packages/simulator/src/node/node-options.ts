import type { LogRetention } from '@bellwether/cluster';
import type { Transport } from '@bellwether/cluster/internal';
import type { DriverOptions } from '@bellwether/cluster/testing';
import type { RaftConfig } from '@bellwether/raft';
import type { FileSystem, LogStore, StorageLimits } from '@bellwether/storage';
import type { Application } from '../application.ts';
import type { Edition } from '../network/edition.ts';
import type { Network } from '../network/network.ts';
import type { RandomSource } from '../random.ts';
import type { World } from '../world.ts';
import type { SimulatedDisk } from './disk.ts';
import type { MachineClock } from './machine-clock.ts';
import type { Observer } from './observer.ts';

/** Wrappers that let tests break a node's components, to check that the bug is caught. */
export interface Experiments {
  readonly log?: (log: LogStore) => LogStore;
  readonly fileSystem?: (fileSystem: FileSystem) => FileSystem;
  readonly transport?: (transport: Transport) => Transport;
}

/** The program in which a node runs. It outlives the node, and is told if the node fails. */
export interface Embedding {
  readonly disk: SimulatedDisk;
  readonly clock: MachineClock;
  readonly random: RandomSource;
  readonly driver: Partial<DriverOptions>;
  /** Called before each piece of work on the service thread. */
  readonly onServiceWork: () => void;
}

export interface NodeOptions {
  readonly embedding?: Embedding;
  /** As in Embedding, for a node that is a program of its own. */
  readonly random?: Embedding['random'];
  readonly driver?: Embedding['driver'];
  readonly onServiceWork?: Embedding['onServiceWork'];
  /** Called on the consensus thread of each process, once its driver has started. */
  readonly onStarted?: () => void;
  readonly world: World;
  readonly network: Network;
  readonly config: RaftConfig;
  /** The node waits to be added to a running cluster. */
  readonly isJoining?: boolean;
  /** The initial build. */
  readonly edition: Edition;
  readonly tickMs: number;
  readonly storageLimits: Partial<StorageLimits>;
  readonly retention: LogRetention;
  readonly hasZones?: boolean | undefined;
  /**
   * The nodes that must answer before a bootstrap; evaluated at each start. The product waits for
   * all. A majority, the default here, is the rule of named groups and of release 0.5.0. It permits
   * every run that 'all' permits, and after lost disks also the second history that nodes must refuse.
   */
  readonly bootstrap?: () => 'majority' | 'all';
  readonly observer: Observer;
  readonly experiments: Experiments;
  readonly application: Pick<Application, 'createService' | 'hasGroups' | 'needsStatus'>;
}
