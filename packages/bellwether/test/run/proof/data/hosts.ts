import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  BARE,
  type Command,
  Deployment,
  FailingDisk,
  installPackage,
  isAlive,
  Network,
  poll,
  runLater,
  signalProcess,
  SmallDisk,
} from '@bellwether/testbed';

/** Only ends a wait that would never end. */
export const WAIT_MS_MAX = 60_000;
const DISK_BYTES = 256 * 2 ** 20;
const SIGSTOP_BIT = 1n << 18n;

export const nameOf = (host: number): string => `app${host}`;

/** Three hosts with names. Those of the replicas have an ext4 disk that can lose power. */
export class Hosts {
  readonly directory = fs.mkdtempSync(join(tmpdir(), 'bellwether-data-proof-'));
  readonly network = Network.create(3);
  deployment!: Deployment;
  readonly #disks = new Map<number, FailingDisk>();
  #parent: SmallDisk | undefined;

  async prepare(replicas: readonly number[], tls: boolean): Promise<void> {
    const { directory, network } = this;
    const { program } = installPackage();
    const environment = { ...BARE, names: true, installed: true, unprivileged: true, tls };
    this.deployment = await Deployment.create({ directory, network, environment });
    fs.cpSync(join(program, '../../..'), join(directory, 'node_modules'), { recursive: true });
    // A shared parent passes each new mount on to the hosts that keep running.
    const disks = join(directory, 'disks');
    fs.mkdirSync(disks);
    this.#parent = new SmallDisk(disks, 2 ** 20);
    await runLater('mount', ['--make-shared', disks]);
    for (const host of replicas) {
      fs.mkdirSync(this.diskOf(host));
      this.#disks.set(host, new FailingDisk(this.diskOf(host), DISK_BYTES));
    }
  }

  /** A copy of the installed package, which a test may change. */
  get package(): string {
    return join(this.directory, 'node_modules/bellwether');
  }

  get bellwether(): Command {
    return [this.deployment.bellwether[0], join(this.package, 'bin/bellwether.cjs')];
  }

  diskOf(host: number): string {
    return join(this.directory, 'disks', nameOf(host));
  }

  /** Kills every process of these hosts, none of which gets to react. */
  async kill(hosts: readonly number[]): Promise<void> {
    await poll('the end of all processes', WAIT_MS_MAX, async () => {
      const pids = hosts.flatMap((host) => this.network.processesOn(host)).filter(isAlive);
      for (const signal of ['SIGSTOP', 'SIGKILL'] as const)
        for (const pid of pids) signalProcess(pid, signal);
      return pids.length === 0 || undefined;
    });
  }

  /** Discards all that was not flushed. The host's processes must have ended. */
  losePower(host: number): void {
    this.#disks.get(host)!.losePower();
  }

  /** Returns the function that ends the freeze. A program that its supervisor has paused stays so. */
  async freeze(host: number, supervisor: number): Promise<() => void> {
    const before = this.network.processesOn(host);
    signalProcess(supervisor, 'SIGSTOP');
    await poll('the freeze', WAIT_MS_MAX, async () => isStopped(supervisor) || undefined, 1);
    const others = before.filter((pid) => !isStopped(pid));
    for (const pid of others) signalProcess(pid, 'SIGSTOP');
    return () => [...others, supervisor].forEach((pid) => signalProcess(pid, 'SIGCONT'));
  }

  /** Copies the disks' files to `directory`, where they outlast `destroy`. */
  keepFiles(): void {
    fs.cpSync(join(this.directory, 'disks'), join(this.directory, 'files'), { recursive: true });
  }

  destroy(): void {
    for (const disk of this.#disks.values()) disk.remove();
    this.#parent?.remove();
    this.deployment?.destroy();
    this.network.destroy();
  }
}

/** Also true if SIGSTOP is pending, or the process has ended. */
function isStopped(pid: number): boolean {
  try {
    const status = fs.readFileSync(`/proc/${pid}/status`, 'utf8');
    const pending = BigInt(`0x${/^ShdPnd:\s+(\w+)/m.exec(status)![1]}`);
    return /^State:\s+T/m.test(status) || (pending & SIGSTOP_BIT) !== 0n;
  } catch {
    return true;
  }
}
