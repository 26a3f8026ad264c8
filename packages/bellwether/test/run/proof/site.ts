import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  ApiServer,
  BARE,
  type Command,
  Deployment,
  installPackage,
  isAlive,
  type Loss,
  ManagedProcess,
  Network,
  nodeProcesses,
  poll,
  removeDirectory,
  runToEnd,
  signalProcess,
  whyNoApiServer,
  whyNoCertificates,
  whyNoNetworks,
} from '@bellwether/testbed';
import { ROOT } from '../../docs/blocks.ts';
import { Ledger, type Start, violationsOf } from './oracle.ts';
import { Traffic } from './traffic.ts';

/** The system's, since the replicas' user may be unable to read one in the PATH. */
const PYTHON = '/usr/bin/python3';
const MANIFEST = join(ROOT, 'deploy/application/kubernetes-witness.yaml');
const PORTS = { public: 8080, program: 3000, admin: 9090 };
const SECRET = 'a2d1'.repeat(16);
const WAIT_MS_MAX = 60_000;
/** The third host has the third replica, or the witness. */
const HOSTS = [1, 2, 3];
const WITNESS_HOST = 3;

export type Layout = 'three replicas' | 'two replicas and a witness';

export interface SiteOptions {
  readonly layout: Layout;
  readonly security: 'a secret' | 'certificates';
  /** Further flags of `bellwether run`. */
  readonly flags: readonly string[];
}

export function whyNoSite({ layout }: SiteOptions): string | undefined {
  if (!fs.existsSync(PYTHON)) return `${PYTHON} is not installed (Debian: python3)`;
  const ofLayout = layout === 'three replicas' ? whyNoCertificates() : whyNoApiServer();
  return whyNoNetworks() ?? ofLayout;
}

/** The installed `bellwether run` with program.py, on hosts with names, under traffic. */
export class Site {
  readonly directory = fs.mkdtempSync(join(tmpdir(), 'bellwether-run-proof-'));
  readonly network = Network.create(HOSTS.length);
  /** Those of the replicas. */
  readonly hosts: readonly number[];
  readonly ledger = new Ledger(join(this.directory, 'ledger'));
  readonly traffic: Traffic;
  witness: ApiServer | undefined;
  readonly #options: SiteOptions;
  readonly #supervisors = new Map<number, ManagedProcess>();
  #deployment: Deployment | undefined;
  #hasFailed = false;

  constructor(options: SiteOptions) {
    this.#options = options;
    this.hosts = options.layout === 'three replicas' ? HOSTS : HOSTS.slice(0, -1);
    this.traffic = new Traffic(new Map(this.hosts.map((it) => [it, this.#urlOf(it, 'public')])));
  }

  async start(): Promise<void> {
    const { directory, network } = this;
    installPackage();
    const tls = this.#options.security === 'certificates';
    const environment = { ...BARE, names: true, installed: true, unprivileged: true, tls };
    const deployment = await Deployment.create({ directory, network, environment });
    this.#deployment = deployment;
    fs.copyFileSync(join(import.meta.dirname, 'program.py'), join(directory, 'program.py'));
    fs.writeFileSync(join(directory, 'ledger'), '');
    fs.mkdirSync(join(directory, 'locks'));
    for (const host of this.hosts) fs.mkdirSync(join(directory, `state-${host}`));
    deployment.grant(directory);
    const variables = { ...this.#secret, ...(await this.#startWitness()) };
    for (const host of this.hosts) {
      const outputTo = { file: join(directory, `${nameOf(host)}.log`) };
      const options = { name: nameOf(host), environment: variables, outputTo };
      this.#supervisors.set(host, new ManagedProcess(this.#commandOf(host), options));
    }
    await this.recover();
  }

  /** The latest start of the program. */
  get instance(): Start {
    return this.ledger.starts.at(-1)!;
  }

  /** The host of the latest start. */
  get active(): number {
    return this.hosts.find((host) => nameOf(host) === this.instance.replica)!;
  }

  get standbys(): readonly number[] {
    return this.others(this.active);
  }

  others(host: number): readonly number[] {
    return this.hosts.filter((it) => it !== host);
  }

  supervisor(host: number): ManagedProcess {
    return this.#supervisors.get(host)!;
  }

  /** Waits until a supervisor has a guard that runs its code, and returns the pid. */
  guardOn(host: number, except?: number): Promise<number> {
    const isGuard = (pid: number): boolean => pid !== except && titleOf(pid) === 'lease-guard';
    const find = async () => nodeProcesses(this.supervisor(host).pid!).find(isGuard);
    return poll(`a guard on ${nameOf(host)}`, WAIT_MS_MAX, find);
  }

  /** Signals a process only if it is one of this site's, because pids are reused. */
  signal(pid: number, signal: NodeJS.Signals): void {
    if (this.hosts.some((host) => this.network.processesOn(host).includes(pid)))
      signalProcess(pid, signal);
  }

  /** Kills every process of these hosts, none of which gets to react. */
  async powerOff(hosts: readonly number[]): Promise<void> {
    const living = () => hosts.flatMap((host) => this.network.processesOn(host)).filter(isAlive);
    const pids = living();
    for (const signal of ['SIGSTOP', 'SIGKILL'] as const)
      for (const pid of pids) signalProcess(pid, signal);
    await Promise.all(hosts.map(async (host) => this.#supervisors.get(host)?.kill()));
    await poll('the end of all processes', WAIT_MS_MAX, async () => {
      const rest = living();
      for (const pid of rest) signalProcess(pid, 'SIGKILL');
      return rest.length === 0 || undefined;
    });
  }

  async whileCut(losses: readonly Loss[], last: () => Promise<unknown>): Promise<void> {
    const heal = await this.network.lose(losses);
    try {
      await last();
    } finally {
      await heal();
    }
  }

  async switchOver(target: number): Promise<void> {
    const deployment = this.#deployment!;
    const [host = target] = this.others(target);
    const variables = Object.entries(this.#secret).map(([name, value]) => `${name}=${value}`);
    const args = ['switchover', nameOf(target), ...this.#clusterFlagsOf(host)];
    const command = deployment.commandOn(host, [
      'env',
      ...variables,
      ...deployment.bellwether,
      ...args,
    ]);
    const { code, output } = await runToEnd(command, WAIT_MS_MAX);
    if (code !== 0) throw new Error(`the switchover has ended with ${code}: ${output}`);
  }

  /** Starts the supervisors that were ended, and waits until all serve and any may fail. */
  async recover(): Promise<void> {
    for (const it of this.#supervisors.values()) if (!it.shouldRun) await it.restart();
    await this.untilServed(this.hosts);
    await this.leader();
    await this.untilServed(this.hosts);
  }

  /** Waits until the latest instance has executed a new POST through each of these replicas. */
  untilServed(hosts: readonly number[], sinceMs = Date.now()): Promise<void> {
    return this.until(`the program serves through ${hosts.map(nameOf).join(', ')}`, () => {
      const token = this.ledger.starts.at(-1)?.token;
      const served = this.traffic.since(sinceMs).filter((it) => it.body === `${token} ${it.id}`);
      return hosts.every((host) => served.some(({ via }) => via === host));
    });
  }

  /** Waits until the program runs on another host, and serves through all others. */
  async untilMovedFrom(host: number): Promise<void> {
    await this.until(`the program leaves ${nameOf(host)}`, () => this.active !== host);
    await this.untilServed(this.others(host));
  }

  /** Waits for one leader of the consensus among these hosts, and returns its host. */
  async leaderAmong(hosts: readonly number[], tolerated = 0): Promise<number> {
    let leaders: readonly number[] = [];
    await this.until(`one leader, and ${tolerated} failures tolerated`, async () => {
      const pages = await Promise.all(hosts.map((host) => this.#metricsOf(host)));
      leaders = hosts.filter((_, at) => valueIn(pages[at]!, 'is_leader') === 1);
      const isRedundant = pages.every((it) => valueIn(it, 'app_failures_tolerated') >= tolerated);
      return leaders.length === 1 && isRedundant;
    });
    return leaders[0]!;
  }

  /** Also waits until the cluster can lose any replica. */
  leader(): Promise<number> {
    return this.leaderAmong(this.hosts, 1);
  }

  /** Fails as soon as a supervisor has ended by itself. */
  async until(what: string, isSo: () => boolean | Promise<boolean>): Promise<void> {
    const ask = async (): Promise<true | undefined> => {
      for (const it of this.#supervisors.values()) it.assertRunning();
      return (await isSo()) || undefined;
    };
    await poll(what, WAIT_MS_MAX, ask, 50);
  }

  get violations(): readonly string[] {
    return violationsOf([...this.traffic.outcomes], this.ledger.entries);
  }

  /** Adds a line to `proof.log`. */
  note(text: string): void {
    fs.appendFileSync(join(this.directory, 'proof.log'), `${new Date().toISOString()} ${text}\n`);
  }

  /** Notes the processes of each host, and makes `destroy` leave the logs. */
  onFailed(): void {
    this.#hasFailed = true;
    for (const host of this.hosts) {
      const processes = this.network.processesOn(host).map((pid) => `${pid} ${titleOf(pid)}`);
      this.note(`failed; on ${nameOf(host)}: ${processes.join(', ')}`);
    }
  }

  async destroy(): Promise<void> {
    this.traffic.stop();
    await Promise.all([this.powerOff(this.hosts), this.witness?.destroy()]);
    this.#deployment?.destroy();
    this.network.destroy();
    if (!this.#hasFailed) return removeDirectory(this.directory);
    const lines = this.traffic.outcomes.map((it) => `${JSON.stringify(it)}\n`);
    fs.writeFileSync(join(this.directory, 'requests'), lines.join(''));
    console.error(`The logs, the ledger and the requests are in ${this.directory}`);
  }

  get #secret(): Readonly<Record<string, string>> {
    return this.#options.security === 'a secret' ? { BELLWETHER_SECRET: SECRET } : {};
  }

  /** Returns the variables with which the replicas find it. */
  async #startWitness(): Promise<NodeJS.ProcessEnv> {
    if (this.hosts.includes(WITNESS_HOST)) return {};
    this.witness = await ApiServer.start({ place: { network: this.network, host: WITNESS_HOST } });
    const { environment } = await this.witness.install('proof', fs.readFileSync(MANIFEST, 'utf8'));
    return { ...environment, BELLWETHER_WITNESS: 'kubernetes:shop-replicas-witness' };
  }

  #clusterFlagsOf(host: number): readonly string[] {
    const deployment = this.#deployment!;
    const discovery = ['--discovery', this.hosts.map((it) => deployment.hostOf(it)).join()];
    const { certificates } = deployment;
    if (certificates === undefined) return discovery;
    const file = certificates.node(host, deployment.namesOf(host));
    return [...discovery, '--ca', certificates.ca, '--cert', file, '--key', file];
  }

  #commandOf(host: number): Command {
    const { directory } = this;
    const deployment = this.#deployment!;
    return deployment.commandOn(host, [
      'env',
      `--chdir=${directory}`,
      ...deployment.bellwether,
      'run',
      ...this.#clusterFlagsOf(host),
      `--replica-name=${nameOf(host)}`,
      `--state-dir=state-${host}`,
      `--port=${PORTS.public}:${PORTS.program}`,
      `--admin=${this.network.addressOf(host)}:${PORTS.admin}`,
      '--log-level=debug',
      '--no-data',
      ...this.#options.flags,
      '--',
      PYTHON,
      '-IS',
      'program.py',
      directory,
      `${PORTS.program}`,
    ]);
  }

  #urlOf(host: number, port: keyof typeof PORTS): string {
    return `http://${this.network.addressOf(host)}:${PORTS[port]}/`;
  }

  #metricsOf(host: number): Promise<string> {
    return fetch(`${this.#urlOf(host, 'admin')}metrics`, { signal: AbortSignal.timeout(2_000) })
      .then((response) => response.text())
      .catch(() => '');
  }
}

const nameOf = (host: number): string => `app${host}`;

const valueIn = (metrics: string, name: string): number =>
  Number(new RegExp(`^bellwether_${name}(?:\\{.*\\})? (\\S+)`, 'm').exec(metrics)?.[1]);

/** The command line. A guard's loses its arguments when its code starts. */
function titleOf(pid: number): string {
  try {
    return fs
      .readFileSync(`/proc/${pid}/cmdline`, 'utf8')
      .replaceAll('\0', ' ')
      .trim()
      .slice(0, 60);
  } catch {
    return '';
  }
}
