import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import {
  type CertificateFiles,
  Deployment,
  FREQUENT_SNAPSHOTS,
  type InstalledPackage,
  Network,
  OPERATOR_SUBJECT,
  PRODUCTION,
  ServerProcess,
  signalNode,
  type SmallDisk,
} from '@bellwether/testbed';

export const SERVICE = '_zookeeper._tcp.bellwether.test';
export const GROUP = 'tenant';
/** `groups` has the client port of the default group, then that of the named one. */
export const PORTS = { groups: [2281, 2291], admin: 8080, health: 8081 } as const;
const NODES = [1, 2, 3, 4, 5];
/** The machine of the operator and of the applications. */
export const OPERATOR_HOST = 6;
/** Small enough to be filled in a moment. */
const DISK_BYTES = 512 * 2 ** 20;
const LOG_TAIL_CHARACTERS = 5_000;
/** After the headers of the segment and of its first batch. */
const FIRST_RECORD_AT = 4096 + 32;

export interface Outcome {
  readonly code: number | null;
  readonly output: string;
}

/** Five machines for nodes and one for their users. Every port takes TLS with a client certificate. */
export class Site {
  readonly directory: string;
  readonly deployment: Deployment;
  readonly certificates: CertificateFiles;
  readonly disks = new Map<number, SmallDisk>();
  readonly #network: Network;
  readonly #running = new Map<number, ServerProcess>();
  readonly #earlierLogs = new Map<number, string>();

  private constructor(directory: string, network: Network, deployment: Deployment) {
    this.directory = directory;
    this.#network = network;
    this.deployment = deployment;
    this.certificates = deployment.certificates!;
    for (const id of NODES) {
      mkdirSync(this.dataOf(id));
      this.disks.set(id, deployment.mount(this.dataOf(id), DISK_BYTES));
      deployment.hostOf(id);
    }
  }

  static async create(): Promise<Site> {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-lifecycle-'));
    const network = Network.create(OPERATOR_HOST);
    const deployment = await Deployment.create({ directory, network, environment: PRODUCTION });
    return new Site(directory, network, deployment);
  }

  get runningIds(): number[] {
    return [...this.#running.keys()].sort((a, b) => a - b);
  }

  dataOf(id: number): string {
    return join(this.directory, `data-${id}`);
  }

  addressOf(id: number, port: number = PORTS.groups[0]): string {
    return `${this.deployment.hostOf(id)}:${port}`;
  }

  /** All machines, whether a node runs on them or not. */
  serversAt(port: number): string {
    return NODES.map((id) => this.addressOf(id, port)).join(',');
  }

  /** Sets the SRV records. */
  publish(ids: readonly number[]): void {
    const targets = ids.map((id) => ({ host: this.deployment.hostOf(id), port: PORTS.groups[0] }));
    this.deployment.nameServer!.services.set(SERVICE, targets);
  }

  /** @param release runs in place of this checkout's package */
  start(id: number, release?: InstalledPackage): ServerProcess {
    const { deployment } = this;
    const file = join(this.directory, `node-${id}.yaml`);
    // The release has no such setting.
    const retention = release === undefined ? FREQUENT_SNAPSHOTS : undefined;
    writeFileSync(file, JSON.stringify({ ...this.#settingsOf(id), retention }, undefined, 2));
    const program = release ? ([release.node, release.program] as const) : deployment.bellwether;
    const command = deployment.commandOn(id, [...program, 'serve', file]);
    const process = new ServerProcess(command, deployment.variablesOf(id));
    this.#running.set(id, process);
    return process;
  }

  /** SIGTERM as a service manager sends it, or SIGKILL of all its processes. @returns its exit code */
  async end(id: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null> {
    const process = this.#running.get(id)!;
    this.#running.delete(id);
    if (signal === 'SIGKILL' && process.isRunning) signalNode(process.pid!, signal);
    await process.end(signal);
    this.#earlierLogs.set(id, `${this.#earlierLogs.get(id) ?? ''}${process.output}--- ended\n`);
    return process.exitCode;
  }

  wipe(id: number): void {
    for (const name of readdirSync(this.dataOf(id))) {
      if (name !== 'lost+found') rmSync(join(this.dataOf(id), name), { recursive: true });
    }
  }

  /** Flips one bit in the first batch of the oldest segment of a stopped node's log or journal. */
  flipBit(id: number, folder: '.' | 'groups'): void {
    const directory = join(this.dataOf(id), folder);
    const [name] = readdirSync(directory)
      .filter((each) => each.endsWith('.seg'))
      .sort();
    const bytes = readFileSync(join(directory, name!));
    bytes[FIRST_RECORD_AT]! ^= 1;
    writeFileSync(join(directory, name!), bytes);
  }

  /** What the running process of a node has logged. */
  outputOf(id: number): string {
    return this.#running.get(id)!.output;
  }

  /** `bellwether ...` on the operator's machine, with the super user's certificate. */
  async run(...args: readonly string[]): Promise<Outcome> {
    const { certificates } = this;
    const tls = ['--ca', certificates.ca, '--cert', certificates.client('operator')];
    return this.runOffline(...args, ...tls);
  }

  /** The same for a command that only works on files. */
  async runOffline(...args: readonly string[]): Promise<Outcome> {
    const { deployment } = this;
    const command = deployment.ownCommandOn(OPERATOR_HOST, [...deployment.bellwether, ...args]);
    const process = new ServerProcess(command);
    process.endInput();
    await process.waitForEnd();
    return { code: process.exitCode, output: process.output };
  }

  /** The application's certificate and key, and the CA. */
  get tls(): { readonly ca: string; readonly cert: string; readonly key: string } {
    const own = readFileSync(this.certificates.client('app'), 'utf8');
    return { ca: readFileSync(this.certificates.ca, 'utf8'), cert: own, key: own };
  }

  connect(port: number, id?: number): Promise<Client> {
    const servers = id === undefined ? this.serversAt(port) : this.addressOf(id, port);
    const timeouts = { sessionTimeoutMs: 40_000, requestTimeoutMs: 120_000 };
    return Client.connect(servers, { tls: this.tls, ...timeouts });
  }

  /** @throws if a node has exited unexpectedly */
  assertRunning(): void {
    for (const [id, { isRunning, output }] of this.#running) {
      if (!isRunning)
        throw new Error(`node ${id} has ended:\n${output.slice(-LOG_TAIL_CHARACTERS)}`);
    }
  }

  logs(): string {
    const tails = NODES.map((id) => {
      const log = `${this.#earlierLogs.get(id) ?? ''}${this.#running.get(id)?.output ?? ''}`;
      return `--- node ${id}\n${log.slice(-LOG_TAIL_CHARACTERS)}`;
    });
    return tails.join('\n');
  }

  async destroy(): Promise<void> {
    await Promise.all(this.runningIds.map((id) => this.end(id, 'SIGKILL')));
    this.deployment.destroy();
    this.#network.destroy();
    rmSync(this.directory, { recursive: true, force: true });
  }

  #settingsOf(id: number): object {
    const { certificates, deployment } = this;
    return {
      nodeId: id,
      dataDir: this.dataOf(id),
      discovery: { name: SERVICE, founders: 3 },
      client: { reconfig: true },
      tls: {
        key: certificates.node(id, [deployment.hostOf(id)]),
        ca: certificates.ca,
        clients: { port: PORTS.groups[0] },
        admin: 'required',
        superSubject: OPERATOR_SUBJECT,
      },
      admin: { address: '0.0.0.0', port: PORTS.admin },
      health: { port: PORTS.health },
      groups: [{ name: GROUP, port: PORTS.groups[1] }],
    };
  }
}
