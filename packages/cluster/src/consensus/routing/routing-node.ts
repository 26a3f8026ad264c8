import type { NodeId, Random } from '@bellwether/raft';
import type { Clock } from '../../shared/clock.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type {
  DirectTransport,
  PeerHistories,
  TransportHandler,
} from '../../shared/transport/transport.ts';
import type { RoutingTicks } from './limits.ts';
import type { Packet, Reach, Run } from './packets.ts';

/** The nodes that relay between this node and a peer, nearest first. Empty for the direct link. */
export type Relays = readonly NodeId[];

/** What the routes to all peers share. */
export interface RoutingNode {
  readonly id: NodeId;
  readonly run: Run;
  /** The number of times that the node's timer has fired. It stands still during a pause. */
  readonly tick: number;
  readonly ticks: RoutingTicks;
  readonly clock: Clock;
  readonly random: Random;
  readonly direct: DirectTransport;
  readonly handler: TransportHandler;
  readonly histories: PeerHistories | undefined;
  readonly onEvent: OnEvent;
  /** The same object until a route changes. */
  readonly reach: Reach;
  /** True if the peer may be reached through relays. */
  mayRelayWith(peer: NodeId): boolean;
  /** The paths to the peer that the neighbours offer. */
  relaysTo(peer: NodeId): readonly Relays[];
  sendPacket(peer: NodeId, relays: Relays, packet: Packet): void;
  /** A route has changed, and with it `reach`. */
  onRouteChanged(): void;
}
