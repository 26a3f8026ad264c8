import type { ClusterSeen, GroupElsewhere, LiveNode } from './messages.ts';
import { addressOf } from './node-address.ts';
import { Store } from './store.ts';

export interface LinkState {
  /** `searching` means that the node is unreachable and the page is trying the others. */
  readonly phase: 'connecting' | 'live' | 'searching';
  /** The base URL of the connected node. */
  readonly address: string;
  /** The selected group; '' for the default one. `live` and `cluster` describe it. */
  readonly group: string;
  /** Set while the connected node does not have that group. */
  readonly elsewhere: GroupElsewhere | undefined;
  readonly live: LiveNode | undefined;
  readonly cluster: ClusterSeen | undefined;
}

/** A node sends an event every second; a longer silence means that it is stalled or unreachable. */
const SILENT_MS_MAX = 2_500;
const RETRY_MS = 250;
const NOTHING = { elsewhere: undefined, live: undefined, cluster: undefined } as const;

/** Subscribes to one node's event stream, and fails over to the next node when it stops. */
export class ClusterLink {
  readonly state: Store<LinkState>;
  readonly #home: string;
  readonly #addresses = new Map<number, string>();
  #source: EventSource | undefined;
  #redirects = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** @param home the page's own base URL */
  constructor(home: string, group: string) {
    this.#home = home;
    this.state = new Store<LinkState>({ phase: 'connecting', address: home, group, ...NOTHING });
  }

  start(): void {
    this.#connect(this.#home);
    // Browsers limit connections per host, so hidden tabs release theirs.
    document.addEventListener('visibilitychange', () => {
      if (document.hidden) this.#rest();
      else this.#connect(this.state.value.address);
    });
  }

  #rest(): void {
    this.#source?.close();
    clearTimeout(this.#timer);
  }

  /** The base URL of each node that this browser can reach. */
  get addresses(): ReadonlyMap<number, string> {
    return this.#addresses;
  }

  /** Switches to another node's view of the cluster. */
  choose(node: number): void {
    const address = this.#addresses.get(node);
    if (address !== undefined) this.#connect(address);
  }

  selectGroup(group: string): void {
    if (group === this.state.value.group) return;
    this.state.set({ ...this.state.value, phase: 'connecting', group, ...NOTHING });
    this.#connect(this.state.value.address);
  }

  #connect(address: string): void {
    this.#source?.close();
    const { group } = this.state.value;
    const query = group === '' ? '' : `?group=${encodeURIComponent(group)}`;
    const source = new EventSource(new URL(`api/live${query}`, address));
    let elsewhere: GroupElsewhere | undefined;
    this.#source = source;
    source.addEventListener('elsewhere', ({ data }: MessageEvent<string>) => {
      elsewhere = JSON.parse(data) as GroupElsewhere;
      this.#onHeard(address, { ...NOTHING, elsewhere });
    });
    source.addEventListener('node', ({ data }: MessageEvent<string>) => {
      if (elsewhere !== undefined) return this.#watch(address);
      this.#onHeard(address, { elsewhere, live: JSON.parse(data) as LiveNode });
    });
    source.addEventListener('cluster', ({ data }: MessageEvent<string>) => {
      const cluster = JSON.parse(data) as ClusterSeen;
      this.#learn(cluster, address);
      if (elsewhere === undefined) this.#onHeard(address, { cluster });
      else this.#redirect(elsewhere, address);
    });
    source.addEventListener('error', () => this.#onLost(address, RETRY_MS));
    this.#watch(address);
  }

  /** Tries the group's nodes in turn. If none is reachable, the group may yet open on this one. */
  #redirect({ nodes }: GroupElsewhere, address: string): void {
    const others = (nodes ?? []).flatMap((node) => this.#addresses.get(node) ?? []);
    const next = others[this.#redirects++ % others.length] ?? address;
    this.#rest();
    this.#timer = setTimeout(
      () => this.#connect(next),
      next === address ? SILENT_MS_MAX : RETRY_MS,
    );
  }

  #onHeard(address: string, news: Partial<LinkState>): void {
    this.state.set({ ...this.state.value, ...news, phase: 'live', address });
    this.#watch(address);
  }

  #watch(address: string): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#onLost(address, 0), SILENT_MS_MAX);
  }

  #onLost(address: string, pauseMs: number): void {
    const wasLive = this.state.value.phase === 'live';
    this.state.set({ ...this.state.value, phase: 'searching' });
    this.#rest();
    // Try the first fallback immediately, and pause before later ones to avoid a busy loop.
    const next = this.#after(address);
    this.#timer = setTimeout(() => this.#connect(next), wasLive ? 0 : pauseMs);
  }

  #after(address: string): string {
    const all = [...new Set([this.#home, ...this.#addresses.values()])];
    return all[(all.indexOf(address) + 1) % all.length] ?? this.#home;
  }

  /**
   * Records the nodes' URLs and contacts each new one. A node must verify this page's origin with
   * its peers, which may be impossible later, during an outage.
   */
  #learn({ nodes }: ClusterSeen, own: string): void {
    for (const seen of nodes) {
      const address = addressOf(seen, new URL(this.#home));
      if (address === undefined || this.#addresses.get(seen.node) === address) continue;
      this.#addresses.set(seen.node, address);
      if (address !== own) fetch(new URL('api/who', address)).catch(() => undefined);
    }
  }
}
