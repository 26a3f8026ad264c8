import { type Address, type FormationSettings, LIMITS } from '@bellwether/cluster/internal';
import { MachineClock } from '../node/machine-clock.ts';
import type { RandomSource } from '../random.ts';
import type { World } from '../world.ts';
import type { Pod, Volume } from './pod.ts';
import type { DeploymentSettings } from './settings.ts';
import type { SimulatedReplica } from './simulated-replica.ts';

const PORT = 7400;
const PORTS = Array.from({ length: 16 }, (_, at) => PORT + 2 * at);
/** How much faster or slower than real time a clock may run. */
const DRIFT_MAX = 0.02;
/** A node closes a connection that has been silent for this long. */
export const SILENT_LINK_MS = LIMITS.linkCheckMs * LIMITS.linkChecksSilentMax;

/** Separates some pods from others. */
export interface Firewall {
  readonly inside: readonly Pod[];
  /** Pods that reach both sides. */
  readonly bridges?: readonly Pod[];
  /** The sides whose connections are reset and refused. The packets of the others are dropped. */
  readonly rejects: readonly ('inside' | 'outside')[];
}

interface Listing {
  readonly address: Address;
  readonly fromMs: number;
  untilMs: number;
}

/** The machines of a deployment: their addresses, clocks, disks, DNS name and firewall. */
export class Site {
  /** The pods that have not ended. */
  pods: readonly Pod[] = [];
  /** While it is set, DNS leaves out the pods for which it returns false. */
  isListedFor: ((asker: Pod, pod: Pod) => boolean) | undefined;
  readonly #world: World;
  readonly #random: RandomSource;
  readonly #settings: DeploymentSettings;
  readonly #listings = new Map<Pod, Listing>();
  readonly #clocks = new Map<string, MachineClock>();
  /** Addresses of ended pods at which nothing answers. */
  readonly #unreachable = new Set<string>();
  /** The pods whose volumes lie unused on their hosts, the latest first. */
  #ended: readonly Pod[] = [];
  #firewall: Firewall | undefined;
  #wallOffsetMs = 0;

  constructor(world: World, settings: DeploymentSettings) {
    this.#world = world;
    this.#random = world.random.fork('site');
    this.#settings = settings;
  }

  /** The hosts of the list. */
  get hosts(): readonly string[] {
    return Array.from({ length: this.#settings.hosts }, (_, at) => `10.0.0.${at + 1}`);
  }

  podsOn(host: string): readonly Pod[] {
    return this.pods.filter(({ address }) => address.host === host);
  }

  /** A new address, or the lowest free port of a host: by default, the one with the fewest pods. */
  freeAddress(given?: string): Address {
    const [emptiest] = this.hosts.toSorted((a, b) => this.podsOn(a).length - this.podsOn(b).length);
    const host = given ?? emptiest ?? `10.0.1.${this.#listings.size + 1}`;
    const used = this.podsOn(host).map(({ address }) => address.port);
    return { host, port: PORTS.find((port) => !used.includes(port))! };
  }

  /** The directory that a new replica on a listed host opens: a voter's, if there is one. */
  freeVolume(host: string): Volume {
    const volumes = this.#ended.filter((it) => it.address.host === host).map((it) => it.volume);
    return volumes.find((volume) => volume?.isVoter) ?? volumes[0] ?? {};
  }

  /** The cluster of the directories that are in use on a host. */
  storedClusterOn(host: string): FormationSettings['storedCluster'] {
    const record = this.podsOn(host).find(({ volume }) => volume?.record)?.record;
    return record && { id: record.cluster.id, paths: host };
  }

  storedIdsOn(host: string): readonly number[] {
    const all = [...this.pods, ...this.#ended].filter(({ address }) => address.host === host);
    return all.flatMap(({ volume }) => volume?.record?.id ?? []);
  }

  /** Deletes the unused volumes of one host, or of all. */
  wipe(host?: string): void {
    this.#ended = this.#ended.filter(({ address }) => address.host !== (host ?? address.host));
  }

  clockOf(host: string): MachineClock {
    const known = this.#clocks.get(host);
    if (known !== undefined) return known;
    const clock = new MachineClock(this.#world);
    if (this.#settings.hasWrongClocks) {
      clock.rate = 1 + this.#random.range(-DRIFT_MAX, DRIFT_MAX);
      clock.wallOffsetMs = this.#random.range(-500, 500);
    }
    clock.wallOffsetMs += this.#wallOffsetMs;
    this.#clocks.set(host, clock);
    return clock;
  }

  /** Affects the machines that are added from now on. */
  setClocksBack(byMs: number): void {
    this.#wallOffsetMs -= byMs;
  }

  add(pod: Pod): void {
    this.pods = [...this.pods, pod];
    this.#ended = this.#ended.filter(({ volume }) => volume !== pod.volume);
    this.#unreachable.delete(pod.address.host);
    this.#listings.set(pod, { address: pod.address, fromMs: this.#world.nowMs, untilMs: Infinity });
  }

  remove(pod: Pod): void {
    this.pods = this.pods.filter((other) => other !== pod);
    this.#listings.get(pod)!.untilMs = this.#world.nowMs;
    if (this.#settings.layout !== 'pods') this.#ended = [pod, ...this.#ended];
    else if (this.#random.chance(0.5)) this.#unreachable.add(pod.address.host);
  }

  /** The ports of a host that discovery does not list. */
  siblingsOf({ host }: Address): readonly Address[] {
    return this.#settings.countsHosts ? PORTS.slice(0, 8).map((port) => ({ host, port })) : [];
  }

  lookUp(asker: Pod): readonly Address[] {
    const { layout, hosts, dnsLagMsMax } = this.#settings;
    const ports = layout === 'workers' && hosts === 1 ? PORTS : [PORT];
    if (layout !== 'pods')
      return this.hosts.flatMap((host) => ports.map((port) => ({ host, port })));
    const atMs = this.#world.nowMs - this.#random.range(0, dnsLagMsMax);
    return [...this.#listings]
      .flatMap(([pod, listing]) => (this.isListedFor?.(asker, pod) === false ? [] : listing))
      .filter(({ fromMs, untilMs }) => fromMs <= atMs && atMs < untilMs)
      .map(({ address }) => address);
  }

  /** Returns undefined if a connection attempt gets no answer. */
  reach(from: Pod, { host, port }: Address): SimulatedReplica | 'refused' | 'vacant' | undefined {
    const target = this.podsOn(host).find(({ address }) => address.port === port);
    const isListening = target?.replica.isListening === true;
    if (host === from.address.host && !isListening) return 'vacant';
    if (this.#separates(from, target)) {
      return this.#isRejected(from) ? 'refused' : undefined;
    }
    if (isListening) return target.replica;
    return this.#unreachable.has(host) ? undefined : 'refused';
  }

  setFirewall(firewall: Firewall | undefined): void {
    this.#firewall = firewall;
    this.applyFirewall();
  }

  /** Cuts and heals the links of the consensus. */
  applyFirewall(): void {
    const firewall = this.#firewall;
    for (const one of this.pods) {
      for (const other of this.pods) {
        const { cluster, node: from } = one.replica;
        const to = other.replica.node;
        if (!cluster || !from || !to || from === to || cluster !== other.replica.cluster) continue;
        const link = cluster.network.link(from.id, to.id);
        if (!this.#separates(one, other)) link.heal();
        else if (!link.isCut) {
          link.cut();
          this.#world.after(this.#isRejected(one) ? 0 : SILENT_LINK_MS, () => {
            // The links of a process that has ended behind the firewall stay silent.
            const hasEnded = link.isCut && cluster.network.transportOf(to.id) === undefined;
            if (this.#firewall !== firewall && !hasEnded) return;
            cluster.network.transportOf(from.id)?.breakConnection(to.id);
          });
        }
      }
    }
  }

  #separates(one: Pod, other: Pod | undefined): boolean {
    if (this.#firewall?.bridges?.some((pod) => pod === one || pod === other)) return false;
    return this.#sideOf(one) !== this.#sideOf(other);
  }

  #sideOf(pod: Pod | undefined): 'inside' | 'outside' {
    return pod && this.#firewall?.inside.includes(pod) ? 'inside' : 'outside';
  }

  #isRejected(pod: Pod): boolean {
    return this.#firewall?.rejects.includes(this.#sideOf(pod)) === true;
  }
}
