import { run } from './commands.ts';
import { newName, removeNamespace } from './leftovers.ts';
import type { Place } from './loss.ts';

/** Reserved for network benchmarks (RFC 2544), so it is not otherwise in use. */
const PREFIX = '198.18';
const SUBNETS = 256;
const ATTEMPTS_MAX = 50;
const ROUTER_HOST = 250;
const CLIENTS_HOST = 254;
/** Maximum number of hosts in a network. */
export const HOSTS_MAX = ROUTER_HOST - 1;

/** One cable between the router and a host. */
interface Cable {
  readonly host: number;
  /** The arguments of `ip` that select the host's namespace. */
  readonly at: readonly string[];
  /** The host's end. */
  readonly device: string;
  /** The router's end. */
  readonly port: string;
}

/** Namespaces, cables, addresses and routes of a network: a star of hosts around a router. */
export class Topology {
  readonly router: string;
  readonly #name = newName();
  #subnet = 0;

  constructor() {
    this.router = `${this.#name}-r`;
  }

  namespaceOf(host: number): string {
    return `${this.#name}-${host}`;
  }

  addressOf(place: Place): string {
    return this.#address(place === 'clients' ? CLIENTS_HOST : place);
  }

  /** The router's end of a host's cable. */
  portOf(host: number): string {
    return `host${host}`;
  }

  /** @throws an error with the command that failed and its output */
  build(hosts: readonly number[]): void {
    run('ip', ['netns', 'add', this.router]);
    this.#set('ip_forward', 1);
    this.#set('conf/all/rp_filter', 0);
    this.#set('conf/default/rp_filter', 0);
    this.#addClients();
    for (const host of hosts) this.#addHost(host);
  }

  destroy(hosts: readonly number[]): void {
    for (const host of hosts) removeNamespace(this.namespaceOf(host));
    // Deleting the router also removes this machine's link and route to it.
    removeNamespace(this.router);
  }

  /** Returns the command that restores a route, which the kernel drops when a link goes down. */
  routeTo(host: number): readonly string[] {
    const port = this.portOf(host);
    return ['-n', this.router, 'route', 'replace', `${this.#address(host)}/32`, 'dev', port];
  }

  #set(setting: string, value: number): void {
    const line = `echo ${value} > /proc/sys/net/ipv4/${setting}`;
    run('ip', ['netns', 'exec', this.router, 'sh', '-c', line]);
  }

  #addClients(): void {
    const device = `${this.#name}c`;
    const port = 'clients';
    run('ip', ['link', 'add', device, 'type', 'veth', 'peer', 'name', port, 'netns', this.router]);
    run('ip', ['link', 'set', device, 'up']);
    this.#takeSubnet(device);
    this.#connect({ host: CLIENTS_HOST, at: [], device, port });
  }

  /** Only one route to a subnet can exist, so adding it reserves the subnet. */
  #takeSubnet(device: string): void {
    for (let attempt = 1; ; attempt += 1) {
      this.#subnet = Math.floor(Math.random() * SUBNETS);
      try {
        run('ip', ['route', 'add', this.#subnetRange, 'dev', device]);
        return;
      } catch (error) {
        if (attempt === ATTEMPTS_MAX) throw error;
      }
    }
  }

  #addHost(host: number): void {
    const namespace = this.namespaceOf(host);
    const at = ['-n', namespace];
    const device = 'eth0';
    const port = this.portOf(host);
    run('ip', ['netns', 'add', namespace]);
    const peer = ['peer', 'name', device, 'netns', namespace];
    run('ip', ['-n', this.router, 'link', 'add', port, 'type', 'veth', ...peer]);
    run('ip', [...at, 'link', 'set', 'lo', 'up']);
    run('ip', [...at, 'link', 'set', device, 'up']);
    this.#connect({ host, at, device, port });
  }

  /** Assigns addresses to both ends, and routes the host to the rest of the subnet. */
  #connect({ host, at, device, port }: Cable): void {
    const own = this.#address(host);
    const router = this.#address(ROUTER_HOST);
    run('ip', [...at, 'addr', 'add', `${own}/32`, 'dev', device]);
    run('ip', [...at, 'route', 'add', `${router}/32`, 'dev', device]);
    const way = ['via', router, 'dev', device, 'src', own];
    run('ip', [...at, 'route', 'replace', this.#subnetRange, ...way]);
    const inRouter = ['-n', this.router];
    run('ip', [...inRouter, 'addr', 'add', `${router}/32`, 'dev', port]);
    run('ip', [...inRouter, 'link', 'set', port, 'up']);
    run('ip', [...inRouter, 'route', 'replace', `${own}/32`, 'dev', port]);
  }

  get #subnetRange(): string {
    return `${PREFIX}.${this.#subnet}.0/24`;
  }

  #address(host: number): string {
    return `${PREFIX}.${this.#subnet}.${host}`;
  }
}
