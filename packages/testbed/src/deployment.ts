import { chmodSync, lchownSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CertificateFiles } from './certificate-files.ts';
import type { Command } from './commands.ts';
import { environmentWith, whyNot, type Environment } from './environment.ts';
import { commandOf, findInstalledPackage, type InstalledPackage } from './installed-package.ts';
import { NameServer } from './name-server.ts';
import type { Network } from './network.ts';
import { NodeFaults } from './node-faults.ts';
import { SmallDisk } from './small-disk.ts';
import { UNPRIVILEGED_ID, unprivileged } from './users.ts';

const DOMAIN = 'bellwether.test';
const DNS_VARIABLE = 'BELLWETHER_DNS';
const DNS_PORT = 53;
const LOST_AND_FOUND = 'lost+found';
const DISK_BYTES_DEFAULT = 2 ** 31;
/** Below the time after which a leader counts as stalled. */
const LONG_FLUSH_MS_DEFAULT = 100;

/** Takes a snapshot after about a hundred small writes, and compacts the log before it. */
export const FREQUENT_SNAPSHOTS = {
  snapshotAfterBytes: 16 * 1024,
  entriesKept: 200,
  segmentBytes: 64 * 1024,
} as const;

export interface DeploymentOptions {
  /** An existing directory for its files; the caller removes it after `destroy`. */
  readonly directory: string;
  /** Traits that this machine cannot provide are omitted. */
  readonly environment: Environment;
  /** Node N runs on host N of this network. Default: loopback. */
  readonly network?: Network | undefined;
  /** The longest of the occasional long flushes, in ms. */
  readonly longFlushMs?: number;
}

/** BELLWETHER_DNS applies to the whole process, so one server has the names of all deployments. */
let sharedNameServer: Promise<NameServer> | undefined;
const usersOfNames = new Set<Deployment>();
const dnsOutside = process.env[DNS_VARIABLE];

/**
 * The machines of a cluster in a production-like environment: names, certificates, disks, a user
 * and the installed package. The caller writes the nodes' settings, and starts them with
 * `commandOn` and `variablesOf`.
 *
 * On a network, the nodes reach the name server through the system resolver. On loopback they use
 * BELLWETHER_DNS, as this process always does. Several deployments can exist at the same time.
 */
export class Deployment {
  /** The traits that are actually in effect. */
  readonly environment: Environment;
  readonly faults: NodeFaults;
  /** The one that the nodes ask, which on loopback is shared. Undefined without `names`. */
  readonly nameServer: NameServer | undefined;
  /** Undefined without the trait `tls`. */
  readonly certificates: CertificateFiles | undefined;
  readonly #nameServers: readonly NameServer[];
  readonly #options: DeploymentOptions;
  readonly #installed: InstalledPackage | undefined;
  readonly #switchesUser: boolean;
  readonly #disks: SmallDisk[] = [];

  /** @param nameServers the shared one, then that of the network */
  private constructor(options: DeploymentOptions, nameServers: readonly NameServer[]) {
    const { directory, environment: wanted } = options;
    const isRoot = process.getuid?.() === 0;
    const installed = wanted.installed ? findInstalledPackage() : undefined;
    // Another user may be unable to read the checkout.
    const lacks = { installed: !installed, unprivileged: isRoot && !installed };
    this.environment = environmentWith((trait) => {
      const isLacking = (trait === 'installed' || trait === 'unprivileged') && lacks[trait];
      return wanted[trait] && !isLacking && whyNot(trait) === undefined;
    });
    this.#options = options;
    this.#installed = installed;
    this.#switchesUser = isRoot && this.environment.unprivileged;
    this.#nameServers = nameServers;
    this.nameServer = nameServers.at(-1);
    chmodSync(directory, 0o755);
    this.faults = new NodeFaults(join(directory, 'faults'), installed?.preload);
    if (this.environment.tls) this.certificates = new CertificateFiles(join(directory, 'certs'));
    if (nameServers[0] === undefined) return;
    usersOfNames.add(this);
    process.env[DNS_VARIABLE] = nameServers[0].place;
  }

  static async create(options: DeploymentOptions): Promise<Deployment> {
    const { environment, network, directory } = options;
    if (!environment.names) return new Deployment(options, []);
    const shared = await (sharedNameServer ??= startNameServer());
    if (network === undefined) return new Deployment(options, [shared]);
    const address = network.addressOf('clients');
    writeFileSync(join(directory, 'resolv.conf'), `nameserver ${address}\n`);
    return new Deployment(options, [shared, await startNameServer(address, DNS_PORT)]);
  }

  /**
   * Node.js and the command line program of this checkout, installed if the environment says so.
   */
  get bellwether(): Command {
    return commandOf(this.#installed);
  }

  addressOf(id: number): string {
    return this.#options.network?.addressOf(id) ?? '127.0.0.1';
  }

  /** Registers and returns a node's DNS name, or returns its address without the trait `names`. */
  hostOf(id: number): string {
    if (this.nameServer === undefined) return this.addressOf(id);
    // Each network has its own subdomain, so that a name has the same address in all deployments.
    const subnet = this.#options.network?.addressOf(id).split('.')[2];
    const name = `node-${id}.${subnet === undefined ? '' : `net-${subnet}.`}${DOMAIN}`;
    for (const { addresses } of this.#nameServers) addresses.set(name, [this.addressOf(id)]);
    return name;
  }

  /** The names in a node's certificate, including its address, which clients may use. */
  namesOf(id: number): readonly [string, ...string[]] {
    return this.nameServer ? [this.hostOf(id), this.addressOf(id)] : [this.addressOf(id)];
  }

  /** Mounts a new file system on an existing, empty directory, like a freshly formatted volume. */
  mount(directory: string, bytes = DISK_BYTES_DEFAULT): SmallDisk {
    const disk = new SmallDisk(directory, bytes);
    this.#disks.push(disk);
    mkdirSync(join(directory, LOST_AND_FOUND), { mode: 0o700 });
    this.grant(directory);
    return disk;
  }

  /** In the order in which they were mounted. */
  get disks(): readonly SmallDisk[] {
    return this.#disks;
  }

  /** Gives a directory and its content to the nodes' user. `lost+found` stays root's. */
  grant(directory: string): void {
    if (!this.#switchesUser) return;
    const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
    for (const name of ['.', ...names]) {
      if (name.endsWith(LOST_AND_FOUND)) continue;
      lchownSync(join(directory, name), UNPRIVILEGED_ID, UNPRIVILEGED_ID);
    }
  }

  /** Wraps `command` to run on a node's machine as the nodes' user, keeping the process id. */
  commandOn(id: number, command: Command): Command {
    return this.ownCommandOn(id, this.#switchesUser ? unprivileged(command) : command);
  }

  /** Like `commandOn`, but as this process's user, for a client on a host of the network. */
  ownCommandOn(host: number, command: Command): Command {
    const { network, directory } = this.#options;
    if (network === undefined) return command;
    if (this.nameServer === undefined) return network.commandOn(host, command);
    // `ip netns exec` has made a mount namespace, so the machine's own file is not touched.
    const script = `unset ${DNS_VARIABLE}; mount --bind "$0" /etc/resolv.conf && exec "$@"`;
    const resolver = join(directory, 'resolv.conf');
    return network.commandOn(host, ['sh', '-c', script, resolver, ...command]);
  }

  /** Returns the environment variables that make a node's process obey `faults`. */
  variablesOf(id: number): Readonly<Record<string, string>> {
    const { longFlushMs = LONG_FLUSH_MS_DEFAULT } = this.#options;
    const flushes = { msMin: 1, msMax: 10, longShare: 0.005, longMsMax: longFlushMs };
    return this.faults.environmentOf(id, this.environment.slowFlushes ? flushes : undefined);
  }

  /** Call after the nodes have exited. */
  destroy(): void {
    for (const disk of this.#disks) disk.remove();
    if (!usersOfNames.delete(this)) return;
    if (this.#options.network !== undefined) this.nameServer?.close();
    if (usersOfNames.size > 0) return;
    if (dnsOutside === undefined) Reflect.deleteProperty(process.env, DNS_VARIABLE);
    else process.env[DNS_VARIABLE] = dnsOutside;
  }
}

async function startNameServer(address?: string, port?: number): Promise<NameServer> {
  const server = await NameServer.start(address, port);
  server.unreliability = { delayMsMin: 5, delayMsMax: 50, failureShare: 0.02 };
  return server.unref();
}
