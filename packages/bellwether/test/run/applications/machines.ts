import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  BARE,
  type Command,
  Deployment,
  installPackage,
  isAlive,
  ManagedProcess,
  Network,
  poll,
  removeDirectory,
  runToEnd,
  signalProcess,
} from '@bellwether/testbed';

export const HOSTS = [1, 2, 3] as const;
/** Only ends a wait that would never end. */
export const WAIT_MS_MAX = 120_000;

export const nameOf = (host: number): string => `app${host}`;
export const othersThan = (host: number): readonly number[] => HOSTS.filter((it) => it !== host);

/** Three hosts with names and no route out. Each has a home and a working directory. */
export class Machines {
  readonly directory: string;
  readonly network: Network;
  readonly deployment: Deployment;

  private constructor(directory: string, network: Network, deployment: Deployment) {
    this.directory = directory;
    this.network = network;
    this.deployment = deployment;
  }

  /** @param deploy fills a working directory */
  static async create(deploy: (directory: string) => void): Promise<Machines> {
    installPackage();
    const directory = fs.mkdtempSync(join(tmpdir(), 'bellwether-applications-'));
    const network = Network.create(HOSTS.length);
    const environment = { ...BARE, names: true, installed: true, unprivileged: true };
    const deployment = await Deployment.create({ directory, network, environment });
    const machines = new Machines(directory, network, deployment);
    for (const host of HOSTS) {
      fs.mkdirSync(machines.pathOn(host), { recursive: true });
      deploy(machines.pathOn(host));
      await runToEnd(['chown', '-hR', 'nobody:', machines.homeOf(host)]);
    }
    return machines;
  }

  homeOf(host: number): string {
    return join(this.directory, nameOf(host));
  }

  /** Resolves a path in the host's working directory. */
  pathOn(host: number, path = '.'): string {
    return join(this.homeOf(host), 'application', path);
  }

  /** The command gets none of this process's variables, which name proxies and a test mode. */
  commandOn(host: number, command: Command): Command {
    const variables = [`HOME=${this.homeOf(host)}`, 'PATH=/usr/local/bin:/usr/bin:/bin'];
    const env = ['env', '-i', `--chdir=${this.pathOn(host)}`, ...variables] as const;
    return this.deployment.commandOn(host, [...env, ...command]);
  }

  /** Its output is appended to `NAME.log`. */
  processOn(host: number, name: string, command: Command): ManagedProcess {
    const outputTo = { file: join(this.directory, `${name}.log`) };
    return new ManagedProcess(this.commandOn(host, command), { name, outputTo });
  }

  /** Returns the output, and throws unless the exit code is 0. */
  async run(host: number, command: Command): Promise<string> {
    const { code, output } = await runToEnd(this.commandOn(host, command), WAIT_MS_MAX);
    if (code !== 0) throw new Error(`${command.join(' ')} has ended with ${code}: ${output}`);
    return output;
  }

  /** Kills every process of the host, none of which gets to react. */
  async killAllOn(host: number): Promise<void> {
    await poll(`the end of all processes on ${nameOf(host)}`, WAIT_MS_MAX, async () => {
      const pids = this.network.processesOn(host).filter(isAlive);
      for (const signal of ['SIGSTOP', 'SIGKILL'] as const)
        for (const pid of pids) signalProcess(pid, signal);
      return pids.length === 0 || undefined;
    });
  }

  /** Adds a line to `proof.log`. */
  note(text: string): void {
    fs.appendFileSync(join(this.directory, 'proof.log'), `${new Date().toISOString()} ${text}\n`);
  }

  /** Leaves the files. */
  async shutDown(): Promise<void> {
    await Promise.all(HOSTS.map((host) => this.killAllOn(host)));
    this.deployment.destroy();
    this.network.destroy();
  }

  removeFiles(): void {
    removeDirectory(this.directory);
  }
}
