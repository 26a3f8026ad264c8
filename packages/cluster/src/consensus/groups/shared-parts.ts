import type { NodeId, Random } from '@bellwether/raft';
import type { Clock } from '../../shared/clock.ts';
import type { Deafness } from '../../shared/detection/deafness.ts';
import type { DetectionTiming } from '../../shared/detection/limits.ts';
import type { Vitals } from '../../shared/detection/vitals.ts';
import type { DriverFailureDetector } from '../driver/failure-detector.ts';
import type { History } from '../history/history.ts';
import type { PeerNode } from './peer-node.ts';
import type { SharedTransport } from './shared-transport.ts';
import type { NodeWitness } from '../witness/node-witness.ts';

/** The default group keeps the node's clocks and monitors its service. */
export type NodeHealth = Pick<
  DriverFailureDetector,
  | 'nowMs'
  | 'time'
  | 'vitals'
  | 'timeMs'
  | 'logTimeMs'
  | 'onDelivered'
  | 'unheardMsOf'
  | 'standings'
  | 'isPlacementManual'
>;

/** The components that all groups of a node share. */
export interface SharedParts {
  readonly id: NodeId;
  readonly clock: Clock;
  readonly random: Random;
  readonly timing: DetectionTiming & { readonly heartbeatTicks: number };
  readonly health: NodeHealth;
  readonly transport: SharedTransport;
  /** The connected peers. */
  readonly peers: ReadonlyMap<NodeId, PeerNode>;
  /** The groups that are not quiescent. */
  readonly awake: { readonly size: number };
  /** This node's health at the last tick, including the shared log's disk. */
  readonly vitals: Vitals;
  /** Whether this node hears any peer that has groups. */
  readonly deafness: Deafness;
  /** The default group keeps track of disks and addresses. */
  readonly history: Pick<History, 'disks' | 'mayDial'> | undefined;
  readonly witness: NodeWitness | undefined;
  /** See ClusterIdentity.isLegacy. */
  isLegacy(peer: NodeId): boolean;
  /** Runs `action` in the next turn, at whose end all groups' output is sent together. */
  soon(action: () => void): void;
}
