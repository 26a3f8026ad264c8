import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import {
  type CertificateFiles,
  type Command,
  type CommandResult,
  Deployment,
  FREQUENT_SNAPSHOTS,
  type InstalledPackage,
  Network,
  OPERATOR_SUBJECT,
  PRODUCTION,
  removeDirectory,
  runToEnd,
  ServerSet,
  type SmallDisk,
  TestServer,
  wipeData,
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
/** After the headers of the segment and of its first batch. */
const FIRST_RECORD_AT = 4096 + 32;

/** Five machines for nodes and one for their users. Every port takes TLS with a client certificate. */
export class Site extends ServerSet {
  readonly directory: string;
  readonly deployment: Deployment;
  readonly certificates: CertificateFiles;
  readonly disks = new Map<number, SmallDisk>();
  readonly #releases = new Map<number, InstalledPackage | undefined>();

  private constructor(directory: string, network: Network, deployment: Deployment) {
    const serverOf = (id: number): TestServer =>
      new TestServer(PORTS.groups[0], () => this.#configure(id), {
        name: `node ${id}`,
        host: deployment.hostOf(id),
        environment: deployment.variablesOf(id),
      });
    super(NODES.map(serverOf), () => {
      deployment.destroy();
      network.destroy();
      removeDirectory(directory);
    });
    this.directory = directory;
    this.deployment = deployment;
    this.certificates = deployment.certificates!;
    for (const id of NODES) {
      mkdirSync(this.dataOf(id));
      this.disks.set(id, deployment.mount(this.dataOf(id), DISK_BYTES));
    }
  }

  static async create(): Promise<Site> {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-lifecycle-'));
    const network = Network.create(OPERATOR_HOST);
    const deployment = await Deployment.create({ directory, network, environment: PRODUCTION });
    return new Site(directory, network, deployment);
  }

  get runningIds(): number[] {
    return NODES.filter((id) => this.node(id).shouldRun);
  }

  node(id: number): TestServer {
    return this.servers[id - 1]!;
  }

  dataOf(id: number): string {
    return join(this.directory, `data-${id}`);
  }

  addressOf(id: number, port: number = PORTS.groups[0]): string {
    return this.node(id).addressAt(port);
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
  start(id: number, release?: InstalledPackage): void {
    this.#releases.set(id, release);
    this.node(id).start();
  }

  /** Sends SIGTERM, and returns the exit code. */
  async stop(id: number): Promise<number | null> {
    await this.node(id).stop();
    return this.node(id).exitCode;
  }

  wipe(id: number): void {
    wipeData(this.dataOf(id));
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
    return this.node(id).process!.output;
  }

  /** `bellwether ...` on the operator's machine, with the super user's certificate. */
  async run(...args: readonly string[]): Promise<CommandResult> {
    const { certificates } = this;
    const tls = ['--ca', certificates.ca, '--cert', certificates.client('operator')];
    return this.runOffline(...args, ...tls);
  }

  /** The same for a command that only works on files. */
  async runOffline(...args: readonly string[]): Promise<CommandResult> {
    const { deployment } = this;
    return runToEnd(deployment.ownCommandOn(OPERATOR_HOST, [...deployment.bellwether, ...args]));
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

  /** Writes a node's settings, and returns the command that starts it. */
  #configure(id: number): Command {
    const { deployment } = this;
    const release = this.#releases.get(id);
    const file = join(this.directory, `node-${id}.yaml`);
    // The release has no such setting.
    const retention = release === undefined ? FREQUENT_SNAPSHOTS : undefined;
    writeFileSync(file, JSON.stringify({ ...this.#settingsOf(id), retention }, undefined, 2));
    const program = release ? ([release.node, release.program] as const) : deployment.bellwether;
    return deployment.commandOn(id, [...program, 'serve', file]);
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
