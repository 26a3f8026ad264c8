import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CertificateAuthority,
  type Command,
  findFreePorts,
  layOutEnsemble,
  PORTS_PER_SERVER,
  removeDirectory,
  ServerSet,
  TestServer,
} from '@bellwether/testbed';
import { NODES, READY_TIMEOUT_MS, STOP_TIMEOUT_MS } from './limits.ts';
import type { ServerPlan, Stores } from './zoo-config.ts';

/** A server implementation under test. Each server is started from its own configuration file. */
export interface System {
  readonly name: string;
  readonly version: string;
  /** Program and arguments that run one server from this configuration file. */
  readonly command: (configFile: string) => Command;
  /** The text of that file. */
  readonly config: (plan: ServerPlan) => string;
  /** The role that the server at host:port reports; undefined while it is not serving. */
  readonly roleOf: (host: string) => Promise<string | undefined>;
}

/** The network and environment in which an ensemble runs. */
export interface Site {
  addressOf(id: number): string;
  /** Wraps `command` so that it runs on the host of server `id`. */
  commandOn(id: number, command: Command): Command;
  /** Extra environment variables for the server. */
  environmentOf(id: number): Readonly<Record<string, string>>;
  /** The server's own empty disk, if it has one. The site removes it. */
  diskOf?(id: number): string;
  destroy(): void;
}

export const LOOPBACK: Site = {
  addressOf: () => '127.0.0.1',
  commandOn: (_id, command) => command,
  environmentOf: () => ({}),
  destroy: () => undefined,
};

/** A system's servers at a site, with temporary data. The server with id N has position N - 1. */
export class Ensemble extends ServerSet {
  readonly plans: readonly ServerPlan[];

  private constructor(system: System, site: Site, plans: readonly ServerPlan[], directory: string) {
    const servers = plans.map((plan) => serverOf(system, site, plan));
    super(servers, () => removeDirectory(directory));
    this.plans = plans;
  }

  /** Starts the servers and waits until one leads and the others follow. */
  static async start(
    system: System,
    parentDirectory: string,
    site: Site = LOOPBACK,
    nodes = NODES,
    transport: 'plain' | 'tls' = 'plain',
  ): Promise<Ensemble> {
    const directory = mkdtempSync(join(parentDirectory, 'bellwether-bench-'));
    const stores = transport === 'tls' ? makeStores(directory) : undefined;
    const ports = await findFreePorts(nodes * (PORTS_PER_SERVER + 2));
    const [adminPorts, metricsPorts] = [ports.splice(-nodes), ports.splice(-nodes)];
    const places = layOutEnsemble((id) => site.diskOf?.(id) ?? directory, ports);
    const peers = places.map((place) => ({ ...place, address: site.addressOf(place.id) }));
    const plans = peers.map((own, at) => {
      return { ...own, adminPort: adminPorts[at]!, metricsPort: metricsPorts[at]!, stores, peers };
    });
    const ensemble = new Ensemble(system, site, plans, directory);
    return ensemble.bootstrap(() => ensemble.waitUntilReady());
  }

  /** Whether clients connect over TLS. */
  get tls(): boolean {
    return this.plans[0]!.stores !== undefined;
  }

  get pids(): readonly number[] {
    return this.servers.map(({ pid }) => pid!);
  }

  /** Each server's whole output. */
  get outputs(): readonly string[] {
    return this.servers.map(({ output }) => output);
  }

  /** host:port of each server's admin server, if its system has one. */
  get adminHosts(): readonly string[] {
    return this.plans.map(({ adminPort }) => `127.0.0.1:${adminPort}`);
  }

  /** host:port of each server's metrics endpoint, if enabled. */
  get metricsHosts(): readonly string[] {
    return this.plans.map(({ metricsPort }) => `127.0.0.1:${metricsPort}`);
  }

  /** The server id at this position. */
  idOf(position: number): number {
    return this.plans[position]!.id;
  }

  /** Undefined if no server reports that it leads. */
  async leaderPosition(): Promise<number | undefined> {
    const leader = await this.findLeader();
    return leader && this.servers.indexOf(leader);
  }

  /** The hosts, with the leader's last. */
  async followersFirst(): Promise<readonly string[]> {
    const next = ((await this.leaderPosition()) ?? 0) + 1;
    return [...this.hosts.slice(next), ...this.hosts.slice(0, next)];
  }

  /** Waits until one server leads and all others follow. */
  async waitUntilReady(): Promise<void> {
    await this.waitForLeader((mode) => mode === 'follower').finally(() => this.assertRunning());
  }

  /** Like `destroy`, after a graceful shutdown. */
  async stop(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.stop()));
    await this.destroy();
  }
}

function serverOf(system: System, site: Site, plan: ServerPlan): TestServer {
  const { id, configFile } = plan;
  writeFileSync(configFile, system.config(plan));
  return new TestServer(plan.clientPort, site.commandOn(id, system.command(configFile)), {
    name: `server ${id} of ${system.name}`,
    host: plan.address,
    modeAt: system.roleOf,
    // The other systems use plaintext too.
    environment: { ...site.environmentOf(id), BELLWETHER_ALLOW_PLAINTEXT: 'true' },
    outputTo: { file: join(plan.dataDirectory, 'log') },
    isDetached: true,
    servingMsMax: READY_TIMEOUT_MS,
    stopMsMax: STOP_TIMEOUT_MS,
  });
}

/** One certificate for all servers of this machine. */
function makeStores(directory: string): Stores {
  const authority = new CertificateAuthority();
  const { key, cert } = authority.issue(['localhost', '127.0.0.1']);
  const stores = { key: join(directory, 'key.pem'), trusted: join(directory, 'trusted.pem') };
  writeFileSync(stores.key, key + cert);
  writeFileSync(stores.trusted, authority.certificate);
  return stores;
}
