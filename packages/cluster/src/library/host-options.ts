import { CALL_OPTIONS, type CallOptions, type KnownOptions } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import type { ClusterError } from '../shared/errors.ts';
import type { ClusterOptions } from './options.ts';
import type { AnyStateMachine } from '../shared/state-machine.ts';
import { CLUSTER_OPTIONS } from './options-check.ts';

type OfOneGroup = 'stateMachine' | 'leaseReads' | 'onLeadership' | 'onDivergence' | 'onFatal';

/**
 * Options for starting a ClusterHost. The options for state machines, calls and the log apply to
 * each of its groups. `clusterId` defaults to 'bellwether-host'.
 */
export interface HostOptions extends Omit<ClusterOptions, OfOneGroup> {
  /**
   * Creates the state machine of a group. If set, this node opens every group placed on it, no
   * matter which node created it. Otherwise it opens only those for which `group` is called.
   */
  readonly stateMachineFor?: (name: string) => AnyStateMachine<unknown, unknown, unknown>;
  /**
   * Allows reads with consistency 'lease' in every group. For a second after such a read, its group
   * elects no new leader. The hosts may differ in this option: a group then confirms its reads with
   * a quorum. To turn it off, leave a second between a host's stop and its start. Default: false.
   */
  readonly leaseReads?: boolean;
  /**
   * Called when a group, or without a name the whole node, has stopped with a fatal error. Without
   * this callback or an `error` listener, the error is an uncaught exception.
   */
  readonly onFatal?: (error: ClusterError, group: string | undefined) => void;
}

/** Options for creating or moving a group. */
export interface GroupOptions extends CallOptions {
  /** The nodes that hold its replicas. Default: all members, including future ones. */
  readonly nodes?: readonly NodeId[] | undefined;
}

/** A group's entry in the catalogue. */
export interface GroupInfo {
  readonly name: string;
  /** The nodes that hold its replicas, or to which it is moving. */
  readonly nodes: readonly NodeId[];
  readonly isMoving: boolean;
}

/** The events that a ClusterHost emits. */
export interface HostEvents {
  /** This node has learned of a group: a new one, or an existing one at startup. */
  group: [group: GroupInfo];
  groupRemoved: [name: string];
  /** As `onFatal`. */
  error: [error: ClusterError, group: string | undefined];
}

export const GROUP_OPTIONS: KnownOptions<GroupOptions> = { ...CALL_OPTIONS, nodes: true };

const {
  stateMachine: _machine,
  onLeadership: _onLeadership,
  onDivergence: _onDivergence,
  ...NODE_OPTIONS
} = CLUSTER_OPTIONS;

export const HOST_OPTIONS: KnownOptions<HostOptions> = { ...NODE_OPTIONS, stateMachineFor: true };
