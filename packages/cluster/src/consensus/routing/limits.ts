import { assert } from '../../shared/assert.ts';
import { DETECTOR_LIMITS } from '../../shared/detection/limits.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { LIMITS } from '../../shared/limits.ts';
import { stretchOf } from '../../shared/ticks.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Parameters of relaying. docs/internals/routing.md has the reasons. */
export const ROUTING_LIMITS = {
  /** Heartbeat intervals of silence after which other paths to a peer are probed. */
  probeAfterBeats: 2,
  /** Further intervals for which a path that has answered waits for the current one. */
  graceBeats: 1,
  /** A link that falls behind another path twice within this time gets no such wait. */
  repeatedLagMs: 500,
  /** Paths that are probed at once. */
  probesMax: 4,
  /**
   * All nodes probe a peer that is merely busy, which makes it busier. So with more paths than nine
   * nodes offer, fewer are probed, and each unanswered attempt doubles the wait up to a factor.
   */
  large: { pathsMin: 9, probesMax: 2, backoffMax: 8 },
  /** Nodes between the ends of a path: enough for nine nodes in a chain. */
  relaysMax: 7,
  /** A peer that has just come up gets this long to connect directly. */
  newPeerMs: 1_000,
  /** A link must work for this long before it is used again. Each relapse doubles the time. */
  recoveryMsMin: 5_000,
  recoveryMsMax: 80_000,
  /** A peer that is silent on its route for this long is reported as down. */
  downMs: 1_000,
  /** A relayed route is closed after this much silence, like a direct connection. */
  silentMsMax: LIMITS.linkChecksSilentMax * LIMITS.linkCheckMs,
  /** Measurements of a link's round trip that are kept. There are five per second. */
  roundTripSamples: 10,
  /** A link that no node needs rests once it has been unused for this many reports. */
  reportsToRest: 3,
  /** It then carries only one in this many, which keeps it open in firewalls. */
  reportsPerRest: 30,
  /** Changes of one route are logged at most this often. */
  logIntervalMs: 5_000,
  /** Largest relayed packet. Longer messages are split, so that a relay adds little delay. */
  packetBytesMax: 128 * KIB,
  /** Received bytes after which an acknowledgement is sent without waiting for other traffic. */
  acknowledgeBytes: 256 * KIB,
  /** A relayed snapshot pauses while this much is unacknowledged. */
  snapshotWindowBytes: 1 * MIB,
  /** A relay drops packets while its queue for the next node is longer. */
  relayQueueBytesMax: 48 * MIB,
} as const;

/** The limits that are durations, in ticks of a node's timer. */
export interface RoutingTicks {
  readonly beat: number;
  /** Interval between reports on a healthy link. */
  readonly report: number;
  readonly probeAfter: number;
  readonly grace: number;
  /** Converts any other duration. */
  readonly of: (ms: number) => number;
}

export function routingTicksFor(tickMs: number, heartbeatTicks: number): RoutingTicks {
  return {
    beat: heartbeatTicks,
    report: Math.max(DETECTOR_LIMITS.vitalsTicks, heartbeatTicks),
    probeAfter: ROUTING_LIMITS.probeAfterBeats * heartbeatTicks,
    grace: ROUTING_LIMITS.graceBeats * heartbeatTicks,
    of: (ms) => Math.ceil((ms / LIMITS.tickMs) * stretchOf({ tickMs, heartbeatTicks })),
  };
}

const { probeAfterBeats, graceBeats, relayQueueBytesMax } = ROUTING_LIMITS;
assert(
  probeAfterBeats + graceBeats < DETECTOR_LIMITS.beatsSilentMin,
  'a route changes before the leader is suspected',
);
assert(ROUTING_LIMITS.newPeerMs > LIMITS.reconnectMsMax, 'a new peer is dialled first');
assert(
  ROUTING_LIMITS.acknowledgeBytes < ROUTING_LIMITS.snapshotWindowBytes / 2,
  'acknowledgements keep a snapshot moving',
);
assert(relayQueueBytesMax < LIMITS.peerQueueBytesMax, "relaying leaves room for a node's messages");
assert(GROUP_LIMITS.backlogBytesMax < relayQueueBytesMax / 2, 'senders slow down before it drops');
