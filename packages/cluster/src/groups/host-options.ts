import { CALL_OPTIONS, type CallOptions, type KnownOptions } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { ClusterError } from '../errors.ts';
import type { ClusterOptions } from '../options.ts';
import type { StateMachine } from '../state-machine.ts';
import type { Placement } from './orders.ts';

type OfOneGroup = 'stateMachine' | 'leaseReads' | 'onLeadership' | 'onDivergence' | 'onFatal';

/**
 * How a node that carries groups is started. The options for state machines, calls and the log apply
 * to each of its groups. `clusterId` is 'bellwether-host' when absent.
 */
export interface HostOptions extends Omit<ClusterOptions, OfOneGroup> {
  /**
   * Makes a new state machine for a group. With it this node opens every group that lives here,
   * whoever created it; without it, only those for which `group` is called.
   */
  readonly stateMachineFor?: (name: string) => StateMachine<unknown, unknown, unknown>;
  /** 'manual': this node hands over no leadership to even out the load. 'spread' when absent. */
  readonly placement?: Placement;
  /**
   * The group of that name can't go on here; without a name, the whole node. Absent, and without a
   * listener for `error`: an uncaught exception.
   */
  readonly onFatal?: (error: ClusterError, group: string | undefined) => void;
}

/** How a group is created or moved. */
export interface GroupOptions extends CallOptions {
  /** The nodes on which it lives; all members of the cluster, future ones too, when absent. */
  readonly nodes?: readonly NodeId[] | undefined;
}

/** A group as every node knows it. */
export interface GroupInfo {
  readonly name: string;
  /** The nodes on which it lives, or to which it is moving. */
  readonly nodes: readonly NodeId[];
  readonly isMoving: boolean;
}

/** What a host emits. */
export interface HostEvents {
  /** This node has learned of a group: a new one, or one that it finds when it starts. */
  group: [group: GroupInfo];
  groupRemoved: [name: string];
  /** As `onFatal`. */
  error: [error: ClusterError, group: string | undefined];
}

export const GROUP_OPTIONS: KnownOptions<GroupOptions> = { ...CALL_OPTIONS, nodes: true };

/** The values of those that a cluster has too are checked there. */
export const HOST_OPTIONS: KnownOptions<HostOptions> = {
  id: true,
  peers: true,
  start: true,
  dataDir: true,
  dataLogDir: true,
  clusterId: true,
  tls: true,
  timing: true,
  compareReplicas: true,
  checkSnapshots: true,
  requestTimeoutMs: true,
  eventLoopBlockMsMax: true,
  skipEntries: true,
  limits: true,
  removeDeadAfterMs: true,
  replaceDeadAfterMs: true,
  zone: true,
  firstElection: true,
  selfRepair: true,
  scrub: true,
  retention: true,
  onEvent: true,
  onFatal: true,
  stateMachineFor: true,
  placement: ['spread', 'manual'],
};
