import { run, runLater } from './commands.ts';
import { DelayLine, type Delay } from './delay-line.ts';
import { onExit, processesIn, removeLeftovers } from './leftovers.ts';
import { firewallFor, type Loss, type Place } from './loss.ts';
import { HOSTS_MAX, Topology } from './topology.ts';

/** Undoes exactly one fault. */
export type Heal = () => Promise<void>;

/** Delays packets to a host: with netem if the kernel has it, otherwise with a rate limit. */
export interface Slowness {
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly kbitPerSecond: number;
}

type Slowing = 'netem' | 'tbf';

const live = new Set<Network>();
onExit(() => live.forEach((network) => network.destroy()));

/**
 * Hosts in separate network namespaces, joined to each other and to this machine by a router
 * namespace. All packets pass the router, so its firewall makes every cut and the machine's own is
 * untouched. Requires Linux and root; see `whyNoNetworks`. Everything is removed on exit, or by the
 * next process if this one is killed.
 */
export class Network {
  /** The host numbers, from 1. */
  readonly hosts: readonly number[];
  readonly #topology = new Topology();
  readonly #losses = new Set<readonly Loss[]>();
  readonly #delays = new Set<readonly Delay[]>();
  #delayLine: DelayLine | undefined;
  readonly #slowing: Slowing | undefined;
  /** For each slow host, the token of the newest call that slowed it. */
  readonly #slowed = new Map<number, symbol>();
  #inOrder: Promise<unknown> = Promise.resolve();

  private constructor(hosts: number) {
    this.hosts = Array.from({ length: hosts }, (_, i) => i + 1);
    live.add(this);
    try {
      this.#topology.build(this.hosts);
      run('ip', this.#onRouter('iptables-restore'), this.#firewall);
      this.#slowing = this.#findSlowing();
    } catch (error) {
      this.destroy();
      throw error;
    }
  }

  /** @throws an error with the command that failed and its output */
  static create(hosts: number): Network {
    if (hosts < 1 || hosts > HOSTS_MAX)
      throw new RangeError(`1 to ${HOSTS_MAX} hosts, not ${hosts}`);
    removeLeftovers();
    return new Network(hosts);
  }

  addressOf(place: Place): string {
    return this.#topology.addressOf(place);
  }

  /** Wraps `command` to run on a host, keeping the process id. */
  commandOn(host: number, command: readonly [string, ...string[]]): readonly [string, ...string[]] {
    return ['ip', 'netns', 'exec', this.#topology.namespaceOf(host), ...command];
  }

  /** The pids of all processes on a host, including daemons that have left their parents. */
  processesOn(host: number): readonly number[] {
    return processesIn(this.#topology.namespaceOf(host));
  }

  /** The mechanism that `slow` uses; undefined if the kernel has none. */
  get slowing(): Slowing | undefined {
    return this.#slowing;
  }

  /** Starts dropping or rejecting packets. */
  async lose(losses: readonly Loss[]): Promise<Heal> {
    const own = [...losses];
    this.#losses.add(own);
    await this.#applyLosses();
    return async () => {
      if (this.#losses.delete(own)) await this.#applyLosses();
    };
  }

  /** Starts delaying links. The newest delay of a link applies. See `whyNoDelays`. */
  async delay(delays: readonly Delay[]): Promise<Heal> {
    const line = (this.#delayLine ??= new DelayLine(this.#topology));
    const apply = (): Promise<void> => this.#inTurn(() => line.set([...this.#delays].flat()));
    const own = [...delays];
    this.#delays.add(own);
    await apply();
    return async () => {
      if (this.#delays.delete(own)) await apply();
    };
  }

  /** Takes a host's link down. Only that host notices. */
  async takeDown(host: number): Promise<Heal> {
    const port = this.#topology.portOf(host);
    const set = ['-n', this.#topology.router, 'link', 'set', port];
    await this.#later('ip', [...set, 'down']);
    return async () => {
      await this.#later('ip', [...set, 'up']);
      await this.#later('ip', this.#topology.routeTo(host));
    };
  }

  /** Delays packets to a host, replacing any earlier delay. Throws if `slowing` is undefined. */
  async slow(host: number, { delayMs, jitterMs, kbitPerSecond }: Slowness): Promise<Heal> {
    if (this.#slowing === undefined) throw new Error('this kernel has neither netem nor tbf');
    const how =
      this.#slowing === 'netem'
        ? ['netem', 'delay', `${delayMs}ms`, `${jitterMs}ms`]
        : ['tbf', 'rate', `${kbitPerSecond}kbit`, 'burst', '4kb', 'limit', '256kb'];
    const device = ['dev', this.#topology.portOf(host), 'root'];
    const qdisc = ['-n', this.#topology.router, 'qdisc'];
    const own = Symbol('slowness');
    this.#slowed.set(host, own);
    await this.#later('tc', [...qdisc, 'replace', ...device, ...how]);
    return async () => {
      if (this.#slowed.get(host) !== own) return;
      this.#slowed.delete(host);
      await this.#later('tc', [...qdisc, 'del', ...device]);
    };
  }

  /** Kills the processes on the hosts, and removes the network. */
  destroy(): void {
    live.delete(this);
    this.#topology.destroy(this.hosts);
  }

  get #firewall(): string {
    return firewallFor([...this.#losses].flat(), (place) => this.addressOf(place));
  }

  /** Atomically replaces the firewall with the rules that apply when this command gets its turn. */
  #applyLosses(): Promise<void> {
    return this.#later('ip', this.#onRouter('iptables-restore'), () => this.#firewall);
  }

  #onRouter(...command: readonly string[]): readonly string[] {
    return ['netns', 'exec', this.#topology.router, ...command];
  }

  #later(program: string, args: readonly string[], input?: () => string): Promise<void> {
    return this.#inTurn(async () => void (await runLater(program, args, input?.())));
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#inOrder.then(change);
    this.#inOrder = done.catch(() => undefined);
    return done;
  }

  #findSlowing(): Slowing | undefined {
    const qdisc = ['-n', this.#topology.router, 'qdisc'];
    const device = ['dev', 'lo', 'root'];
    const kinds = {
      netem: ['delay', '1ms'],
      tbf: ['rate', '1mbit', 'burst', '4kb', 'limit', '4kb'],
    } as const;
    return (['netem', 'tbf'] as const).find((kind) => {
      try {
        run('tc', [...qdisc, 'add', ...device, kind, ...kinds[kind]]);
        run('tc', [...qdisc, 'del', ...device]);
        return true;
      } catch {
        return false;
      }
    });
  }
}
