import type { NodeId, Random } from '@bellwether/raft';
import type { Clock } from '../../clock.ts';
import type { DetectionTiming } from '../../detection/limits.ts';
import type { Vitals } from '../../detection/vitals.ts';
import type { DriverHealth } from '../../driver/health.ts';
import type { PeerNode } from './peer-node.ts';
import type { SharedTransport } from './shared-transport.ts';

/** The group without a name keeps the clocks of the node, and watches its service. */
export type NodeHealth = Pick<DriverHealth, 'nowMs' | 'time' | 'vitals' | 'timeMs' | 'logTimeMs'>;

/** What all groups of a node have in common. */
export interface SharedParts {
  readonly id: NodeId;
  readonly clock: Clock;
  readonly random: Random;
  readonly timing: DetectionTiming & { readonly heartbeatTicks: number };
  readonly health: NodeHealth;
  readonly transport: SharedTransport;
  /** Those that are connected. */
  readonly peers: ReadonlyMap<NodeId, PeerNode>;
  /** The groups that are not at rest. */
  readonly awake: { readonly size: number };
  /** How this node was at the last tick, with the shared log's disk. */
  readonly vitals: Vitals;
  /** See ClusterIdentity.isLegacy. */
  isLegacy(peer: NodeId): boolean;
  /** Runs `action` in the next turn, at whose end all groups' output leaves together. */
  soon(action: () => void): void;
}
