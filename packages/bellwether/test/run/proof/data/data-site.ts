import * as fs from 'node:fs';
import { join } from 'node:path';
import {
  ApiServer,
  type Command,
  type Loss,
  ManagedProcess,
  poll,
  removeDirectory,
  runLater,
  runToEnd,
  whyNoFailingDisks,
} from '@bellwether/testbed';
import { ROOT } from '../../../docs/blocks.ts';
import { type SiteOptions, whyNoSite } from '../site.ts';
import { Clients } from './clients.ts';
import { Hosts, nameOf, WAIT_MS_MAX } from './hosts.ts';
import { answerOf, Oracle, type Start } from './oracle.ts';

const PYTHON = '/usr/bin/python3';
const MANIFEST = join(ROOT, 'deploy/application/kubernetes-witness.yaml');
const PORTS = { public: 8080, program: 3000, admin: 9090 };
const SECRET = 'a2d1'.repeat(16);
const WITNESS_HOST = 3;

export interface DataSiteOptions extends SiteOptions {
  /** Changes the site's copy of the package, given its directory. */
  readonly mutate?: (directory: string) => void;
}

export const whyNoDataSite = (options: SiteOptions): string | undefined =>
  whyNoSite(options) ?? whyNoFailingDisks();

/** The installed `bellwether run --data` with program.py, under traffic through every replica. */
export class DataSite {
  readonly hosts = new Hosts();
  readonly replicas: readonly number[];
  readonly oracle = new Oracle(this.#pathOf('ledger'));
  readonly clients: Clients;
  readonly #options: DataSiteOptions;
  readonly #supervisors = new Map<number, ManagedProcess>();
  #witness: ApiServer | undefined;

  constructor(options: DataSiteOptions) {
    this.#options = options;
    this.replicas = options.layout === 'three replicas' ? [1, 2, 3] : [1, 2];
    const urls = this.replicas.map((host) => [host, this.#urlOf(host, 'public')] as const);
    this.clients = new Clients(new Map(urls));
  }

  async start(): Promise<void> {
    const { hosts, replicas } = this;
    await hosts.prepare(replicas, this.#options.security === 'certificates');
    this.#options.mutate?.(hosts.package);
    fs.copyFileSync(join(import.meta.dirname, 'program.py'), this.#pathOf('program.py'));
    fs.writeFileSync(this.#pathOf('ledger'), '');
    for (const host of replicas) fs.mkdirSync(join(hosts.diskOf(host), 'data'));
    hosts.deployment.grant(hosts.directory);
    await runLater('sync', ['--file-system', ...replicas.map((host) => hosts.diskOf(host))]);
    const environment = await this.#startWitness();
    for (const host of replicas) {
      const name = nameOf(host);
      const options = { name, environment, outputTo: { file: this.#pathOf(`${name}.log`) } };
      this.#supervisors.set(host, new ManagedProcess(this.#runOn(host), options));
    }
    await this.recover();
  }

  /** The latest start of the program. */
  get instance(): Start {
    return this.oracle.starts.at(-1)!;
  }

  get active(): number {
    const { replica } = this.instance;
    return this.replicas.find((host) => nameOf(host) === replica)!;
  }

  get violations(): readonly string[] {
    return [...this.oracle.damage, ...this.oracle.lossesOf(this.clients.outcomes)];
  }

  others(host: number): readonly number[] {
    return this.replicas.filter((it) => it !== host);
  }

  supervisor(host: number): ManagedProcess {
    return this.#supervisors.get(host)!;
  }

  async kill(hosts: readonly number[]): Promise<void> {
    const killed = this.hosts.kill(hosts);
    await Promise.all([killed, ...hosts.map(async (host) => this.#supervisors.get(host)?.kill())]);
  }

  async cutPower(hosts: readonly number[]): Promise<void> {
    await this.kill(hosts);
    for (const host of hosts) this.hosts.losePower(host);
  }

  async whileCut(losses: readonly Loss[], last: () => Promise<unknown>): Promise<void> {
    const heal = await this.hosts.network.lose(losses);
    try {
      await last();
    } finally {
      await heal();
    }
  }

  async switchOver(target: number): Promise<void> {
    const command = this.#commandOn(target, 'switchover', [nameOf(target)]);
    const { code, output } = await runToEnd(command, WAIT_MS_MAX);
    if (code !== 0) throw new Error(`the switchover has ended with ${code}: ${output}`);
  }

  /** Starts the supervisors that were ended, and waits until all serve and any may fail. */
  async recover(): Promise<void> {
    for (const it of this.#supervisors.values()) if (!it.shouldRun) await it.restart();
    await this.untilServed(this.replicas);
    await this.until('all replicas are ready, and tolerate a failure', async () => {
      const answers = await Promise.all(this.replicas.map((host) => this.#isRedundant(host)));
      return answers.every(Boolean);
    });
    await this.untilServed(this.replicas);
  }

  /** Waits until the latest instance has acknowledged new writes through each of these replicas. */
  untilServed(hosts: readonly number[], writes = 1): Promise<void> {
    const sinceMs = Date.now();
    return this.until(`the program serves through ${hosts.map(nameOf).join(', ')}`, () => {
      const token = this.oracle.starts.at(-1)?.token ?? NaN;
      const posts = this.clients.since(sinceMs).filter((it) => it.method === 'POST');
      const served = posts.filter((it) => answerOf(it)?.token === token);
      return hosts.every((host) => served.filter(({ via }) => via === host).length >= writes);
    });
  }

  /** Waits until the program runs on another host, and serves through all others. */
  async untilMovedFrom(host: number): Promise<void> {
    await this.until(`the program leaves ${nameOf(host)}`, () => this.active !== host);
    await this.untilServed(this.others(host));
  }

  /** Fails as soon as a supervisor has ended by itself, or the program has found damage. */
  async until(what: string, isSo: () => boolean | Promise<boolean>): Promise<void> {
    const ask = async (): Promise<true | undefined> => {
      for (const it of this.#supervisors.values()) it.assertRunning();
      const [damage] = this.oracle.damage;
      if (damage !== undefined) throw new Error(damage);
      return (await isSo()) || undefined;
    };
    await poll(what, WAIT_MS_MAX, ask, 50);
  }

  /** Adds a line to `proof.log`. */
  note(text: string): void {
    fs.appendFileSync(this.#pathOf('proof.log'), `${new Date().toISOString()} ${text}\n`);
  }

  async destroy(keepsFiles: boolean): Promise<void> {
    const { hosts } = this;
    this.clients.stop();
    await Promise.all([this.kill(this.replicas), this.#witness?.destroy()]);
    try {
      if (keepsFiles) hosts.keepFiles();
    } finally {
      hosts.destroy();
    }
    if (!keepsFiles) return removeDirectory(hosts.directory);
    const lines = this.clients.outcomes.map((it) => `${JSON.stringify(it)}\n`);
    fs.writeFileSync(this.#pathOf('requests'), lines.join(''));
    console.error(`The logs, the files, the ledger and the requests are in ${hosts.directory}`);
  }

  /** Returns the variables with which the replicas find it. */
  async #startWitness(): Promise<NodeJS.ProcessEnv> {
    if (this.replicas.includes(WITNESS_HOST)) return {};
    const place = { network: this.hosts.network, host: WITNESS_HOST };
    this.#witness = await ApiServer.start({ place });
    const { environment } = await this.#witness.install('proof', fs.readFileSync(MANIFEST, 'utf8'));
    return { ...environment, BELLWETHER_WITNESS: 'kubernetes:shop-replicas-witness' };
  }

  #runOn(host: number): Command {
    const folder = join(this.hosts.diskOf(host), 'data');
    const program = [this.#pathOf('program.py'), this.#pathOf('ledger'), folder];
    return this.#commandOn(host, 'run', [
      `--replica-name=${nameOf(host)}`,
      `--data=${folder}`,
      `--state-dir=${join(this.hosts.diskOf(host), 'state')}`,
      `--port=${PORTS.public}:${PORTS.program}`,
      `--admin=${this.hosts.network.addressOf(host)}:${PORTS.admin}`,
      '--log-level=debug',
      ...this.#options.flags,
      '--',
      PYTHON,
      '-IS',
      ...program,
      `${PORTS.program}`,
    ]);
  }

  #commandOn(host: number, name: string, args: readonly string[]): Command {
    const { deployment, directory, bellwether } = this.hosts;
    const { certificates } = deployment;
    const flags = ['--discovery', this.replicas.map((it) => deployment.hostOf(it)).join()];
    if (certificates !== undefined) {
      const file = certificates.node(host, deployment.namesOf(host));
      flags.push('--ca', certificates.ca, '--cert', file, '--key', file);
    }
    const secret = certificates === undefined ? [`BELLWETHER_SECRET=${SECRET}`] : [];
    const env = ['env', `--chdir=${directory}`, ...secret] as const;
    return deployment.commandOn(host, [...env, ...bellwether, name, ...flags, ...args]);
  }

  async #isRedundant(host: number): Promise<boolean> {
    const metrics = await this.#ask(host, 'metrics');
    const names = ['app_failures_tolerated', 'group_failures_tolerated\\{group="data"\\}'];
    const isTolerant = names.every((it) => new RegExp(`^bellwether_${it} 1$`, 'm').test(metrics));
    return isTolerant && (await this.#ask(host, 'ready')) !== '';
  }

  /** Returns the body of a successful answer from the admin port, or nothing. */
  #ask(host: number, path: string): Promise<string> {
    return fetch(`${this.#urlOf(host, 'admin')}${path}`, { signal: AbortSignal.timeout(2_000) })
      .then((response) => response.text().then((body) => (response.ok ? body : '')))
      .catch(() => '');
  }

  #urlOf(host: number, port: keyof typeof PORTS): string {
    return `http://${this.hosts.network.addressOf(host)}:${PORTS[port]}/`;
  }

  #pathOf(name: string): string {
    return join(this.hosts.directory, name);
  }
}
