import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  bothWays,
  type Command,
  CpuQuota,
  type Heal,
  ManagedProcess,
  MemoryCap,
  Network,
  poll,
} from '@bellwether/testbed';
import { type Entry, readLedger } from './ledger.ts';
import type { PodSettings } from './manifest.ts';
import { Pod, WAIT_MS_MAX } from './pod.ts';
import type { WebsitePlan } from './website/main.ts';

const WEBSITE = fileURLToPath(new URL('website/main.js', import.meta.url));
const REDIS_HOST = 4;
const POLL_MS = 100;

export interface System {
  readonly name: string;
  readonly settings: PodSettings;
  /** Bellwether's bundle. The control has none. */
  readonly library?: string;
}

/** How an event's website differs from the usual one. */
export interface Layout {
  /** One pod instead of three. */
  readonly isAlone?: true;
  readonly hasSingleton?: true;
  /** The limits of each pod. */
  readonly cores?: number;
  readonly heapMiB?: number;
  readonly memoryMiB?: number;
}

/** The pods of one website and its Redis, each on its own host of a network. */
export class Site {
  readonly pods: readonly Pod[];
  readonly #network = Network.create(REDIS_HOST);
  readonly #secret = randomBytes(32).toString('hex');
  readonly #cgroups: (CpuQuota | MemoryCap)[] = [];
  readonly #directory: string;
  readonly #ledger: string;
  readonly #redis: ManagedProcess | undefined;

  /** @param directory for data and logs */
  constructor(system: System, layout: Layout, directory: string) {
    this.#directory = directory;
    this.#ledger = join(directory, 'ledger');
    this.#redis = system.library === undefined ? this.#newRedis() : undefined;
    this.pods = (layout.isAlone ? [1] : [1, 2, 3]).map((id) => this.#newPod(id, system, layout));
  }

  get entries(): Entry[] {
    return readLedger(this.#ledger);
  }

  async start(): Promise<void> {
    this.#redis?.start();
    for (const pod of this.pods) pod.start();
    for (const pod of this.pods) {
      await pod.untilReady();
      const size = (): Promise<unknown> => pod.ask('size', 'jobs').catch(() => undefined);
      await poll(`pod ${pod.id} reaches its queue`, WAIT_MS_MAX, size, POLL_MS);
    }
  }

  /** Waits until a job or the singleton has started, and returns the pod that ran it last. */
  podOf(id: string): Promise<Pod> {
    const find = async (): Promise<Pod | undefined> => {
      const entry = this.entries.findLast((it) => it.id === id);
      return this.pods.find((pod) => pod.id === entry?.pod);
    };
    return poll(`${id} starts`, WAIT_MS_MAX, find, POLL_MS);
  }

  /** Drops the packets among the pods and Redis. Visitors and probes still reach the pods. */
  dropPackets(): Promise<Heal> {
    const { hosts } = this.#network;
    return this.#network.lose(hosts.flatMap((from) => hosts.map((to) => ({ from, to }))));
  }

  /** Ends the processes without a packet to tell of it. They return with their disks. */
  async loseMachine(pods: readonly Pod[], besides?: 'redis'): Promise<Heal> {
    const redis = besides && this.#redis;
    const hosts = [...pods.map(({ id }) => id), ...(redis ? [REDIS_HOST] : [])];
    const all = [...pods, ...(redis ? [redis] : [])];
    const others = this.#network.hosts;
    const losses = hosts.flatMap((host) => others.flatMap((other) => bothWays(host, other)));
    const heal = await this.#network.lose(losses);
    await Promise.all(all.map((it) => it.kill()));
    return async () => {
      await heal();
      for (const it of all) it.start();
    };
  }

  async destroy(): Promise<void> {
    await Promise.all([...this.pods.map((pod) => pod.kill()), this.#redis?.kill()]);
    for (const cgroup of this.#cgroups) cgroup.remove();
    this.#network.destroy();
  }

  #newRedis(): ManagedProcess {
    const flags = ['--bind', this.#network.addressOf(REDIS_HOST), '--protected-mode', 'no'];
    flags.push('--dir', this.#directory, '--appendonly', 'yes');
    return this.#newProcess(
      'redis',
      this.#network.commandOn(REDIS_HOST, ['redis-server', ...flags]),
    );
  }

  #newPod(id: number, { library, settings }: System, layout: Layout): Pod {
    const network = this.#network;
    const { isAlone, hasSingleton = false, cores, heapMiB, memoryMiB } = layout;
    const hasOldGuides = settings.readiness?.httpGet.path === '/ops/ready';
    const backend =
      library === undefined ? { redis: network.addressOf(REDIS_HOST) } : { library, hasOldGuides };
    const { port } = settings;
    const plan: WebsitePlan = { pod: id, port, ledger: this.#ledger, backend, hasSingleton };
    const cgroups = [
      ...(cores === undefined ? [] : [new CpuQuota(cores)]),
      ...(memoryMiB === undefined ? [] : [new MemoryCap(memoryMiB * 2 ** 20)]),
    ];
    this.#cgroups.push(...cgroups);
    const flags = heapMiB === undefined ? [] : [`--max-old-space-size=${heapMiB}`];
    // Unlike `ip netns exec`, this leaves /sys mounted, where a process reads its limits.
    const [, , , namespace] = network.commandOn(id, ['true']);
    const command = cgroups.reduce<Command>(
      (inner, cgroup) => cgroup.commandIn(inner),
      ['nsenter', `--net=/run/netns/${namespace}`, process.execPath, ...flags, WEBSITE],
    );
    const servedFile = join(this.#directory, `served-${id}`);
    const cluster = {
      ...settings.environment,
      BELLWETHER_DISCOVERY: [1, 2, 3].map((host) => network.addressOf(host)).join(','),
      BELLWETHER_SECRET: this.#secret,
      BELLWETHER_SERVED_FILE: servedFile,
    };
    const managed = this.#newProcess(`pod-${id}`, [...command, JSON.stringify(plan)], {
      ...(isAlone ? {} : cluster),
      BELLWETHER_DATA_DIR: join(this.#directory, `data-${id}`),
      NODE_ENV: 'production',
      TZ: 'UTC',
    });
    return new Pod(id, network.addressOf(id), managed, { ...settings, servedFile });
  }

  #newProcess(name: string, command: Command, environment: NodeJS.ProcessEnv = {}): ManagedProcess {
    const outputTo = { file: join(this.#directory, `${name}.log`) };
    return new ManagedProcess(command, { name, environment, outputTo });
  }
}
