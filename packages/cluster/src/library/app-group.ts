/* The interface through which a database or a state machine joins the node of an application. */
import type { KnownOptions } from '@bellwether/basics';
import type { CallHandler } from '../service/formation/scripts.ts';
import type { GroupKind } from '../service/groups/catalogue.ts';
import type { GroupOutbox } from './app-outbox.ts';
import type { AnyGroup, AnyGroupOptions } from './machine-groups.ts';
import { CLUSTER_OPTIONS } from './options-check.ts';
import type { ClusterOptions } from './options.ts';

const OF_ONE_GROUP = [
  'leaseReads',
  'compareReplicas',
  'checkSnapshots',
  'requestTimeoutMs',
  'skipEntries',
  'limits',
  'retention',
  'onLeadership',
  'onDivergence',
  'onEvent',
  'onFatal',
] as const;

/** The options of one group of an application. All others are those of `joinCluster`. */
export interface AppGroupOptions extends Pick<ClusterOptions, (typeof OF_ONE_GROUP)[number]> {
  /** Cancels the wait for this replica's copy, which has no timeout. */
  readonly signal?: AbortSignal | undefined;
}

export const APP_GROUP_OPTIONS = {
  ...Object.fromEntries(OF_ONE_GROUP.map((name) => [name, CLUSTER_OPTIONS[name]])),
  signal: 'signal',
} as KnownOptions<AppGroupOptions>;

export interface AttachRequest {
  readonly name: string;
  readonly kind: GroupKind;
  readonly stateMachine: AnyGroupOptions['stateMachine'];
  readonly options: AppGroupOptions;
  /** Receives this replica's directory if the group does not exist yet. It may throw. */
  readonly beforeCreation?: ((directory: string) => void) | undefined;
}

/** What the application can ask of an open group, besides its `Cluster`. */
export interface GroupFeatures {
  /** Runs the calls of scripts. */
  readonly serve?: CallHandler;
  /** Counts the calls that have not reached the `Cluster` yet. A shutdown gives them a moment. */
  readonly unproposed?: () => number;
  /** Attaches the group again, because the replica has moved to another directory. */
  readonly reopen?: () => Promise<void>;
  readonly outbox?: GroupOutbox | undefined;
}

/** This replica of a group. The application is not ready until one of the callbacks is called. */
export interface AttachedGroup {
  readonly cluster: AnyGroup;
  /** True if the application has no network. */
  readonly isAlone: boolean;
  /** Writes to the `onEvent` option, or else to the application's log. */
  readonly log: (text: string, level: 'info' | 'warn') => void;
  /** Await it before `onOpened`: from then on, a backup is incomplete without the group. */
  recordUse(): Promise<void>;
  onOpened(features: GroupFeatures): void;
  /** The program has closed the group, or failed to open it. It votes until the application closes. */
  onReleased(): void;
}

/** The value of an application's property `groupHost`. */
export interface AppGroupHost {
  /**
   * Creates the group if needed, and resolves when this replica has its data and its role. Proposals
   * wait until enough replicas have opened it, except in a database, which asks `cluster.copies`.
   *
   * @throws ClusterError BAD_OPTIONS, ABORTED, STOPPED; NO_MAJORITY if the replica moves to another
   *   directory meanwhile, so that the caller should try again; as `Cluster.start`
   */
  attach(request: AttachRequest): Promise<AttachedGroup>;
}
