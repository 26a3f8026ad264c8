import type { NodeId } from '@bellwether/raft';
import type { Logger } from '../../common/log/logger.ts';
import { serverIdOf } from '../../common/server-id.ts';
import {
  NEARLY_FULL,
  quotaText,
  type QuotaView,
  type ReachedLimit,
  type Resource,
  RESOURCES,
} from '../../remote/reports/quota-view.ts';
import type { Budgets } from './budgets.ts';
import { ClientBuffers } from './client-buffers.ts';
import { ClientSlots } from './client-slots.ts';

/** The memory that the state and the clients of one group, or of all, take on this node. */
export class Usage {
  data = 0;
  heap = 0;
  watches = 0;
  sessions = 0;
  /** The part of `data` that belongs to named groups. */
  named = 0;
  /** The growth that this node has admitted, and not yet applied. */
  pending = 0;
  /** The growth beyond the quota, which only locks and the like are allowed. */
  reserve = 0;
  /** The part of `pending` that will add to `reserve`. */
  pendingReserve = 0;
}

/** Another member's quotas, and the data of its named groups. */
export type PeerQuota = Pick<Budgets, 'data' | 'heap'> & Pick<Usage, 'named'>;

/** A resource stays reported for this long after a refusal, even if it has room. */
const REACHED_MS_MIN = 2_000;

/** The accounts of everything that the groups of one node share. */
export class NodeResources {
  readonly budgets: Budgets;
  readonly usage = new Usage();
  readonly slots: ClientSlots;
  readonly buffers: ClientBuffers;
  /** Maintained by the listeners of the groups. */
  readonly reachedLimits = new Set<ReachedLimit>();
  readonly #log: Logger;
  readonly #nowMs: () => number;
  readonly #refusals = new Map<Resource, number>();
  /** The time of the last refusal of each resource that is at its limit. */
  readonly #reached = new Map<Resource, number>();
  #peers: ReadonlyMap<NodeId, PeerQuota> = new Map();
  #limits: Budgets;

  constructor(budgets: Budgets, log: Logger, nowMs: () => number) {
    this.budgets = budgets;
    this.#limits = budgets;
    this.#log = log;
    this.#nowMs = nowMs;
    this.slots = new ClientSlots(budgets, nowMs, (resource, client) =>
      this.onRefused(resource, client),
    );
    this.buffers = new ClientBuffers(budgets.buffers, (client) =>
      this.onRefused('buffers', client),
    );
  }

  /** The budgets, with `data` and `heap` lowered to those of the smallest member. */
  get limits(): Budgets {
    return this.#limits;
  }

  get peers(): ReadonlyMap<NodeId, PeerQuota> {
    return this.#peers;
  }

  /** A node whose quota is off ignores those of its peers. */
  setPeers(peers: ReadonlyMap<NodeId, PeerQuota>): void {
    if (this.budgets.data === Infinity) return;
    const all = [this.budgets, ...peers.values()];
    const lowest = (key: 'data' | 'heap'): number => Math.min(...all.map((one) => one[key]));
    this.#peers = peers;
    this.#limits = { ...this.budgets, data: lowest('data'), heap: lowest('heap') };
  }

  /** Counts a refusal, and logs the first of a series. */
  onRefused(resource: Resource, client: string): void {
    const isFirst = !this.#reached.has(resource);
    this.#refusals.set(resource, (this.#refusals.get(resource) ?? 0) + 1);
    this.#reached.set(resource, this.#nowMs());
    if (!isFirst) return;
    const fields = { resource, client, advice: RESOURCES[resource].advice };
    this.#log.event('limitReached', `this node ${quotaText(this.#viewOf(resource))}`, fields);
  }

  tick(): void {
    this.buffers.tick();
    for (const [resource, refusedMs] of this.#reached) {
      if (this.#nowMs() - refusedMs < REACHED_MS_MIN) continue;
      if (this.#usedOf(resource) >= NEARLY_FULL * this.#limits[resource]) continue;
      this.#reached.delete(resource);
      const text = `this node has room again: it ${quotaText(this.#viewOf(resource))}`;
      this.#log.event('limitCleared', text, { resource });
    }
  }

  /** The resources that have a limit. */
  report(): readonly QuotaView[] {
    const all = Object.keys(RESOURCES) as Resource[];
    return all.map((resource) => this.#viewOf(resource)).filter(({ max }) => max < Infinity);
  }

  #viewOf(resource: Resource): QuotaView {
    const max = this.#limits[resource];
    const isLowered = (resource === 'data' || resource === 'heap') && max < this.budgets[resource];
    const smallest = isLowered && [...this.#peers].find(([, peer]) => peer[resource] === max);
    return {
      resource,
      used: this.#usedOf(resource),
      max,
      ...(smallest && { setBy: serverIdOf(smallest[0]) }),
      refusals: this.#refusals.get(resource) ?? 0,
      isReached: this.#reached.has(resource),
    };
  }

  #usedOf(resource: Resource): number {
    if (resource === 'buffers') return this.buffers.bytes;
    if (resource === 'connections' || resource === 'descriptors') return this.slots[resource];
    return this.usage[resource] + (resource === 'data' ? this.usage.pending : 0);
  }
}
