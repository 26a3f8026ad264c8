import { join } from 'node:path';
import {
  type Command,
  type ManagedProcess,
  poll,
  removeDirectory,
  watchResources,
} from '@bellwether/testbed';
import type { Address, Application, Installation } from './application.ts';
import { HOSTS, type Machines, nameOf, othersThan, WAIT_MS_MAX } from './machines.ts';

export const PORTS = { public: 8080, program: 3000, admin: 9090 };
const SECRET = 'a2d1'.repeat(16);
const LEASE = '2s';
const POLL_MS = 100;

/** `bellwether run --data` with one application on three machines. */
export class Replicas {
  readonly machines: Machines;
  readonly #application: Application;
  readonly #supervisors: ReadonlyMap<number, ManagedProcess>;

  constructor(machines: Machines, application: Application, installation: Installation) {
    this.machines = machines;
    this.#application = application;
    const program = installation.commandFor({ host: '127.0.0.1', port: PORTS.program });
    const supervisorOn = (host: number): ManagedProcess =>
      machines.processOn(host, nameOf(host), [...this.#runOn(host), '--', ...program]);
    this.#supervisors = new Map(HOSTS.map((host) => [host, supervisorOn(host)]));
  }

  addressOf(host: number): Address {
    return { host: this.machines.network.addressOf(host), port: PORTS.public };
  }

  /** Starts the supervisors that do not run, and waits until any of them may fail. */
  async startAll(): Promise<void> {
    for (const it of this.#supervisors.values()) if (!it.shouldRun) await it.restart();
    await this.until('all replicas are ready, and tolerate a failure', async () => {
      const answers = await Promise.all(HOSTS.map((host) => this.#isRedundant(host)));
      return answers.every(Boolean);
    });
  }

  /** Sends SIGTERM to all at once, and returns their exit codes. */
  async stopAll(): Promise<readonly (number | null)[]> {
    const supervisors = [...this.#supervisors.values()];
    await Promise.all(supervisors.map((it) => it.stop()));
    return supervisors.map((it) => it.exitCode);
  }

  /** Waits until the program is ready on one of these hosts, and returns that. */
  async activeAmong(hosts: readonly number[]): Promise<number> {
    let active: number | undefined;
    await this.until(`the program is ready on one of ${hosts.map(nameOf).join(', ')}`, async () => {
      const answers = await Promise.all(hosts.map((host) => this.#ask(host, 'active')));
      active = hosts.find((_, at) => answers[at] !== undefined);
      return active !== undefined;
    });
    return active!;
  }

  /** Kills the supervisor, its guard and the program. */
  async kill(host: number): Promise<void> {
    await Promise.all([this.machines.killAllOn(host), this.#supervisors.get(host)!.kill()]);
  }

  removeData(host: number): void {
    for (const it of this.#application.folders) removeDirectory(this.machines.pathOn(host, it));
  }

  removeState(host: number): void {
    removeDirectory(this.#stateOf(host));
  }

  async switchOver(target: number): Promise<void> {
    await this.machines.run(othersThan(target)[0]!, this.#bellwether('switchover', nameOf(target)));
  }

  /** Samples a supervisor that keeps running. The result ends that, and returns the problems. */
  watch(host: number): () => readonly string[] {
    const watched = { pid: this.#supervisors.get(host)!.pid!, directory: this.#stateOf(host) };
    const file = join(this.machines.directory, 'resources.jsonl');
    return watchResources({ ...watched, isSupervisor: true }, file);
  }

  /** Fails as soon as a supervisor has ended by itself. */
  async until(what: string, isSo: () => boolean | Promise<boolean>): Promise<void> {
    const ask = async (): Promise<true | undefined> => {
      for (const it of this.#supervisors.values()) it.assertRunning();
      return (await isSo()) || undefined;
    };
    await poll(what, WAIT_MS_MAX, ask, POLL_MS);
  }

  /** The metric counts the voters, and the probe waits for the replica's copy of the data. */
  async #isRedundant(host: number): Promise<boolean> {
    const metrics = (await this.#ask(host, 'metrics')) ?? '';
    const isTolerant = /^bellwether_app_failures_tolerated(\{.*\})? 1$/m.test(metrics);
    return isTolerant && (await this.#ask(host, 'ready')) !== undefined;
  }

  #stateOf(host: number): string {
    return join(this.machines.homeOf(host), 'state');
  }

  #bellwether(...args: readonly string[]): Command {
    const { deployment } = this.machines;
    const discovery = `BELLWETHER_DISCOVERY=${HOSTS.map((it) => deployment.hostOf(it)).join()}`;
    return ['env', discovery, `BELLWETHER_SECRET=${SECRET}`, ...deployment.bellwether, ...args];
  }

  #runOn(host: number): Command {
    const { folders, readyPath } = this.#application;
    const port = `--port=${PORTS.public}:${PORTS.program}`;
    return this.#bellwether(
      'run',
      ...folders.map((folder) => `--data=${folder}`),
      ...(readyPath === undefined ? [`${port}/tcp`] : [port, `--ready=${readyPath}`]),
      `--lease=${LEASE}`,
      `--replica-name=${nameOf(host)}`,
      `--state-dir=${this.#stateOf(host)}`,
      `--admin=${this.machines.network.addressOf(host)}:${PORTS.admin}`,
    );
  }

  /** Returns the body of a successful answer from the admin port. */
  async #ask(host: number, path: string): Promise<string | undefined> {
    const url = `http://${this.machines.network.addressOf(host)}:${PORTS.admin}/${path}`;
    try {
      const response = await fetch(url, { signal: AbortSignal.timeout(2_000) });
      const body = await response.text();
      return response.ok ? body : undefined;
    } catch {
      return undefined;
    }
  }
}
