import type { Leadership } from '@bellwether/cluster';
import { NO_NODE, type LogIndex, type NodeId, type Term } from '@bellwether/raft';
import { type Expiry, NODE_LIMITS } from 'bellwether/internal';
import { Violation } from '../invariants/violation.ts';
import type { Disturbances } from '../invariants/stable-leader.ts';
import type { World } from '../world.ts';

/** Time within which a healthy node reports activity to its leader, allowing for a slow clock. */
const REPORT_MS = 2.5 * NODE_LIMITS.tickMs;
/** Tolerance for floating-point sums. */
const ROUNDING_MS = 0.001;

/** The parts of a node that the check needs. */
export interface KeepingNode {
  readonly id: NodeId;
  readonly clock: { nowMs(): number };
  /** Undefined while it is down. */
  readonly process:
    | {
        readonly id: object;
        readonly driver: {
          readonly core: { readonly leaderId: NodeId; readonly term: Term };
          readonly transport: { isConnected(peer: NodeId): boolean };
        };
        readonly host: { readonly leadership: Leadership | undefined };
      }
    | undefined;
}

/** The receiver of a node's reports. */
interface Contact {
  readonly leader: NodeId;
  readonly term: Term;
}

/** Client activity on a node that was in contact with a leader. */
interface Activity extends Contact {
  readonly sessionId: number;
  readonly nodeId: NodeId;
  /** The process that observed it. */
  readonly process: object;
  /** On the clock of the leader's machine. */
  readonly clockMs: number;
}

/** A node's decision to expire a session. */
interface Decision {
  readonly clockMs: number;
  readonly leadership: Leadership;
  /** The last activity that had been reported to the leader by then. */
  readonly activity: Activity | undefined;
}

/**
 * Checks that a session never expires early. The node that expires it must be the leader of the
 * term in which the expiry is logged. On that node's clock, it must have led for a full session
 * timeout, and no node that had time to report can have heard from the client within the timeout.
 * Reports may be lost during faults, but once both nodes and their link are healthy again, the
 * leader must know within REPORT_MS plus the message latency.
 */
export class KeptSessions {
  readonly #world: World;
  readonly #nodes: readonly KeepingNode[];
  readonly #disturbances: Disturbances;
  /** The last activity of each session that must have been reported to a leader. */
  readonly #activities = new Map<number, Activity>();
  readonly #decisions = new Map<string, Decision>();
  /** The time at which each leader began to serve, on its machine's clock. */
  readonly #begins = new Map<string, number>();
  readonly #judged = new Set<number>();
  expired = 0;

  constructor(place: {
    readonly world: World;
    readonly nodes: readonly KeepingNode[];
    readonly disturbances: Disturbances;
  }) {
    this.#world = place.world;
    this.#nodes = place.nodes;
    this.#disturbances = place.disturbances;
  }

  /** Records that `nodeId` has read data from the session's client. */
  onHeard(sessionId: number, nodeId: NodeId): void {
    const contact = this.#contactOf(nodeId);
    const process = this.#nodeOf(nodeId).process?.id;
    if (contact === undefined || process === undefined) return;
    const clockMs = this.#clockMs(contact.leader);
    this.#awaitReported({ ...contact, sessionId, nodeId, process, clockMs });
  }

  onLeadership(nodeId: NodeId, { role, term, isServing }: Leadership): void {
    const key = `${nodeId} ${term}`;
    if (role !== 'leader' || !isServing || this.#begins.has(key)) return;
    this.#begins.set(key, this.#clockMs(nodeId));
  }

  /** Records that a node proposes to expire a session. */
  onDecided(nodeId: NodeId, expiry: Expiry, leadership: Leadership): void {
    const clockMs = this.#clockMs(nodeId);
    const activity = this.#activities.get(expiry.sessionId);
    this.#decisions.set(keyOf(nodeId, expiry), { clockMs, leadership, activity });
  }

  /** Checks an expiry from `origin` that was logged at `index` in `term` and ended the session. */
  onExpired(
    expiry: Expiry,
    entry: { readonly index: LogIndex; readonly term: Term; readonly origin: NodeId },
    timeoutMs: number,
  ): void {
    const { sessionId } = expiry;
    if (this.#judged.has(sessionId)) return;
    this.#judged.add(sessionId);
    this.expired += 1;
    const { index, term, origin } = entry;
    const what = `session ${sessionId} of ${timeoutMs} ms ends at ${index} by node ${origin}`;
    const decision = this.#decisions.get(keyOf(origin, expiry));
    const leadership = decision?.leadership;
    if (decision === undefined || leadership?.role !== 'leader' || leadership.term !== term) {
      const as = `${leadership?.role ?? 'unknown role'} of term ${leadership?.term ?? 0}`;
      throw new Violation('sessionKept', `${what}, which decided it as ${as}, in term ${term}`);
    }
    const ledMs = decision.clockMs - (this.#begins.get(`${origin} ${term}`) ?? -Infinity);
    if (ledMs < timeoutMs - ROUNDING_MS) {
      throw new Violation('sessionKept', `${what}, which had led for ${ledMs.toFixed(0)} ms`);
    }
    const { activity } = decision;
    if (activity === undefined || activity.leader !== origin || activity.term !== term) return;
    const silentMs = decision.clockMs - activity.clockMs;
    if (silentMs >= timeoutMs - ROUNDING_MS) return;
    const heard = `though its client was heard ${silentMs.toFixed(0)} ms before`;
    throw new Violation('sessionKept', `${what}, ${heard}`);
  }

  /** Waits for a full REPORT_MS period in which nothing prevented the node from reporting. */
  #awaitReported(activity: Activity): void {
    const { nodeId, leader, term } = activity;
    const sinceMs = this.#world.nowMs;
    const wasInContact = this.#contactOf(nodeId)?.leader === leader;
    this.#world.after(REPORT_MS + this.#world.conditions.roundTripMs / 2, () => {
      const { process } = this.#nodeOf(nodeId);
      // A restart forgets the activity, and a new leader or term restarts the timeouts.
      if (process?.id !== activity.process || process.driver.core.term !== term) return;
      if (!this.#leads(leader, term)) return;
      const isInContact = wasInContact && this.#contactOf(nodeId)?.leader === leader;
      if (isInContact && this.#wereHealthySince(sinceMs, nodeId, leader))
        this.#onReported(activity);
      else this.#awaitReported(activity);
    });
  }

  #onReported(activity: Activity): void {
    const known = this.#activities.get(activity.sessionId);
    if (known !== undefined && known.term > activity.term) return;
    if (known?.term === activity.term && known.clockMs > activity.clockMs) return;
    this.#activities.set(activity.sessionId, activity);
  }

  #contactOf(nodeId: NodeId): Contact | undefined {
    const core = this.#nodeOf(nodeId).process?.driver.core;
    if (core === undefined || core.leaderId === NO_NODE) return undefined;
    const { leaderId: leader, term } = core;
    if (!this.#leads(leader, term) || !this.#isConnected(nodeId, leader)) return undefined;
    return { leader, term };
  }

  #leads(nodeId: NodeId, term: Term): boolean {
    const led = this.#nodeOf(nodeId).process?.host.leadership;
    return led?.role === 'leader' && led.term === term && led.isServing;
  }

  #isConnected(nodeId: NodeId, leader: NodeId): boolean {
    if (nodeId === leader) return true;
    return this.#nodeOf(nodeId).process?.driver.transport.isConnected(leader) === true;
  }

  #wereHealthySince(sinceMs: number, nodeId: NodeId, leader: NodeId): boolean {
    const disturbances = this.#disturbances;
    const times = [disturbances.nodeDisturbedMs(nodeId), disturbances.nodeDisturbedMs(leader)];
    if (nodeId !== leader) times.push(disturbances.linkDisturbedMs(nodeId, leader));
    return times.every((atMs) => atMs < sinceMs);
  }

  #clockMs(nodeId: NodeId): number {
    return this.#nodeOf(nodeId).clock.nowMs();
  }

  #nodeOf(nodeId: NodeId): KeepingNode {
    const node = this.#nodes.find(({ id }) => id === nodeId);
    if (node === undefined) throw new Error(`there is no node ${nodeId}`);
    return node;
  }
}

const keyOf = (nodeId: NodeId, { sessionId, term }: Expiry): string =>
  `${nodeId} ${sessionId} ${term}`;
