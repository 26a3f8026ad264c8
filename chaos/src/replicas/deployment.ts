import { randomBytes } from 'node:crypto';
import type { RandomSource } from '@bellwether/simulator';
import { NameServer, Network } from '@bellwether/testbed';
import { Pod, type PodOptions } from './pod.ts';

const SERVICE = 'shop.default.svc.cluster.local';
/** Enough for a deploy's old and new pods, without reusing an address at once. */
const HOSTS_PER_REPLICA = 4;
const NAME_SERVERS = 3;
/** Each name server learns of each change after its own delay. */
const DNS_LAG_MS_MAX = 2_500;
/** Kubernetes' default `maxSurge`, which it rounds up. */
const SURGE_SHARE = 0.25;

type Places = Pick<PodOptions, 'project' | 'logs' | 'onProblem'>;

const newSecret = (): string => randomBytes(32).toString('hex');

/** Runs pods as a Kubernetes Deployment with a headless Service does. */
export class Deployment {
  /** The pods that are not terminating, oldest first. */
  pods: readonly Pod[] = [];
  started = 0;
  readonly #places: Places;
  readonly #random: RandomSource;
  readonly #say: (text: string) => void;
  readonly #network: Network;
  readonly #nameServers: readonly NameServer[];
  /** Unused hosts, the longest unused first. */
  readonly #freeHosts: number[];
  #secrets = [newSecret()];

  private constructor(
    places: Places,
    random: RandomSource,
    trace: (text: string) => void,
    { network, nameServers }: { network: Network; nameServers: readonly NameServer[] },
  ) {
    this.#places = places;
    this.#random = random;
    this.#say = trace;
    this.#network = network;
    this.#nameServers = nameServers;
    this.#freeHosts = [...network.hosts];
  }

  static async create(
    places: Places,
    replicasMax: number,
    random: RandomSource,
    trace: (text: string) => void,
  ) {
    const network = Network.create(HOSTS_PER_REPLICA * replicasMax);
    const start = (): Promise<NameServer> => NameServer.start(network.addressOf('clients'));
    const nameServers = await Promise.all(Array.from({ length: NAME_SERVERS }, start));
    return new Deployment(places, random, trace, { network, nameServers });
  }

  /** Starts or terminates all the pods at once. */
  async scale(replicas: number): Promise<void> {
    const ending: Promise<void>[] = [];
    while (this.pods.length > replicas) ending.push(this.#terminate(this.#random.pick(this.pods)));
    const added = Array.from({ length: replicas - this.pods.length }, () => this.#start());
    await Promise.all([...ending, ...added.map((pod) => pod.untilReady())]);
  }

  /** Replaces every pod. As in Kubernetes, the next new pod does not wait for an old one to exit. */
  async roll(): Promise<void> {
    const old = [...this.pods];
    const ending: Promise<void>[] = [];
    const replaceInTurn = async (): Promise<void> => {
      for (let pod = old.shift(); pod !== undefined; pod = old.shift()) {
        await this.#start().untilReady();
        ending.push(this.#terminate(pod));
      }
    };
    await Promise.all(Array.from({ length: Math.ceil(old.length * SURGE_SHARE) }, replaceInTurn));
    await Promise.all(ending);
  }

  async rotateSecret(): Promise<void> {
    const next = newSecret();
    for (const secrets of [[...this.#secrets, next], [next]]) {
      this.#secrets = secrets;
      await this.roll();
    }
  }

  /** 'same': the container restarts in its pod, which keeps its address and its DNS record. */
  async killOne(address: 'same' | 'new'): Promise<void> {
    const pod = this.#random.pick(this.pods);
    await this.#kill(pod);
    if (address === 'new') this.#release(pod);
    await this.#start(address === 'same' ? pod.host : undefined).untilReady();
  }

  async killAll(): Promise<void> {
    const { pods } = this;
    await Promise.all(pods.map((pod) => this.#kill(pod)));
    for (const pod of pods) this.#release(pod);
  }

  destroy(): void {
    for (const server of this.#nameServers) server.close();
    this.#network.destroy();
  }

  #start(host = this.#freeHosts.shift()!): Pod {
    const name = `shop-${this.#random.below(36 ** 6).toString(36)}`;
    const environment = {
      BELLWETHER_DISCOVERY: SERVICE,
      BELLWETHER_SECRET: this.#secrets.join(),
      BELLWETHER_EXPECTED_REPLICAS: '3',
      BELLWETHER_DNS: this.#random.pick(this.#nameServers).place,
    };
    const pod = new Pod({ ...this.#places, name, host, network: this.#network, environment });
    this.#say(`start ${name} at ${pod.address}`);
    this.started += 1;
    this.pods = [...this.pods, pod];
    this.#publish((addresses) => [...new Set([...addresses, pod.address])]);
    return pod;
  }

  async #terminate(pod: Pod): Promise<void> {
    this.#say(`terminate ${pod.name}`);
    this.pods = this.pods.filter((each) => each !== pod);
    await pod.terminate();
    this.#say(`${pod.name} has exited`);
    this.#release(pod);
  }

  #kill(pod: Pod): Promise<void> {
    this.#say(`kill ${pod.name}`);
    this.pods = this.pods.filter((each) => each !== pod);
    return pod.kill();
  }

  #release({ host, address }: Pod): void {
    this.#publish((addresses) => addresses.filter((each) => each !== address));
    this.#freeHosts.push(host);
  }

  #publish(change: (addresses: readonly string[]) => readonly string[]): void {
    for (const { addresses } of this.#nameServers) {
      const apply = (): unknown => addresses.set(SERVICE, change(addresses.get(SERVICE) ?? []));
      setTimeout(apply, this.#random.below(DNS_LAG_MS_MAX)).unref();
    }
  }
}
