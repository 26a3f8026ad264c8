import type { NodeId } from '@bellwether/raft';
import type { Network, SimulatedNode } from '@bellwether/simulator/parts';
import { GOOD_DISK } from '@bellwether/simulator/parts';
import type { Act, LinkActKind, NodeActKind } from './acts.ts';

/** Flush time of a slow disk, long enough for the leader to count as stalled. */
const SLOW_DISK = { flushMsMin: 900, flushMsMax: 1_100 };
/** Latency multiplier of a slow link. */
const SLOWNESS = 6;

export type LinkState = 'good' | 'slow' | 'cut';

/** The faults currently in effect on nodes and links. */
export class Conditions {
  readonly #network: Network;
  readonly #nodes: readonly SimulatedNode[];
  readonly #latencyMs = new Map<string, number>();
  readonly #links = new Map<string, LinkState>();
  readonly #isolated = new Set<NodeId>();
  readonly #slowDisks = new Set<NodeId>();

  /** @param latencyMs draws the latency of each link */
  constructor(network: Network, nodes: readonly SimulatedNode[], latencyMs: () => number) {
    this.#network = network;
    this.#nodes = nodes;
    for (const { from, to } of network.links()) this.#latencyMs.set(`${from}>${to}`, latencyMs());
    this.#apply();
  }

  isIsolated(node: NodeId): boolean {
    return this.#isolated.has(node);
  }

  hasSlowDisk(node: NodeId): boolean {
    return this.#slowDisks.has(node);
  }

  link(from: NodeId, to: NodeId): LinkState {
    if (this.#isolated.has(from) || this.#isolated.has(to)) return 'cut';
    return this.#links.get(`${from}>${to}`) ?? 'good';
  }

  /** Applies an action. Returns false if it has no effect. */
  apply(act: Act): boolean {
    if ('node' in act) return this.#onNode(act.kind, act.node);
    const states: Readonly<Record<LinkActKind, LinkState>> = {
      cut: 'cut',
      slow: 'slow',
      mend: 'good',
    };
    const state = states[act.kind];
    const key = `${act.from}>${act.to}`;
    if ((this.#links.get(key) ?? 'good') === state) return false;
    this.#links.set(key, state);
    this.#apply();
    return true;
  }

  #onNode(kind: NodeActKind, id: NodeId): boolean {
    const node = this.#nodes.find((each) => each.id === id);
    if (node === undefined) return false;
    const { process } = node;
    const threads = process === undefined ? [] : [process.consensus, process.service];
    const isFrozen = process?.consensus.isPaused ?? false;
    switch (kind) {
      case 'kill':
        if (process !== undefined) node.crash('kill');
        return process !== undefined;
      case 'start':
        if (process === undefined) node.start();
        return process === undefined;
      case 'freeze':
        for (const thread of threads) thread.pause();
        return process !== undefined && !isFrozen;
      case 'thaw':
        for (const thread of threads) thread.resume();
        return isFrozen;
      case 'isolate':
      case 'rejoin':
        return this.#mark(this.#isolated, id, kind === 'isolate');
      case 'slowDisk':
      case 'goodDisk':
        node.disk.speed = kind === 'slowDisk' ? SLOW_DISK : GOOD_DISK;
        return this.#mark(this.#slowDisks, id, kind === 'slowDisk');
      default:
        return kind satisfies never;
    }
  }

  #mark(marked: Set<NodeId>, id: NodeId, isMarked: boolean): boolean {
    if (marked.has(id) === isMarked) return false;
    if (isMarked) marked.add(id);
    else marked.delete(id);
    this.#apply();
    return true;
  }

  #apply(): void {
    for (const link of this.#network.links()) {
      const state = this.link(link.from, link.to);
      const goodMs = this.#latencyMs.get(`${link.from}>${link.to}`) ?? 0;
      const latencyMs = state === 'slow' ? SLOWNESS * goodMs : goodMs;
      if (link.quality.latencyMsMax !== latencyMs) {
        link.quality = { ...link.quality, latencyMsMin: latencyMs, latencyMsMax: latencyMs };
      }
      if (state === 'cut') link.cut();
      else link.heal();
    }
  }
}
