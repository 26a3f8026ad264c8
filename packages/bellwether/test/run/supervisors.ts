/* Installed supervisors on loopback, with host names, TLS and programs/server.mjs. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request as sendRequest, type RequestOptions } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  BARE,
  type Command,
  commandOf,
  Deployment,
  findFreePortBlock,
  findInstalledPackage,
  ManagedProcess,
  type Network,
  poll,
  ServerProcess,
  whyNoLinux,
} from '@bellwether/testbed';

export const WHY_NO_RUN = whyNoLinux('the process table that `bellwether run` reads');
export const SERVER = [
  process.execPath,
  fileURLToPath(new URL('programs/server.mjs', import.meta.url)),
] as const;
/** The installed package if there is one, without the checkout's code for its threads. */
export const BELLWETHER: Command = [
  'env',
  ...['TEST_THREAD_MODULE', 'TEST_SQL_PROGRAM'].flatMap((it) => ['-u', it]),
  ...commandOf(findInstalledPackage()),
];
export const SECRET = 'the secret of these supervisors';
export const WAIT = { timeout: 30_000 };

const NAMES = ['a', 'b', 'c'];
const PORTS_EACH = 6;

/** The answer of the server's default route. */
export interface Instance {
  readonly replica: string;
  readonly token: number;
  readonly pid: number;
}

export interface Answer {
  readonly status: number;
  readonly message: string;
  readonly rawHeaders: readonly string[];
  readonly body: string;
}

export function call(port: number, path: string, options: RequestOptions = {}, body?: Buffer) {
  return new Promise<Answer>((resolve, reject) => {
    sendRequest({ host: '127.0.0.1', port, path, agent: false, ...options }, (response) => {
      const { statusCode: status = 0, statusMessage: message = '', rawHeaders } = response;
      let text = '';
      response.on('data', (chunk: Buffer) => (text += String(chunk))).on('error', reject);
      response.on('end', () => resolve({ status, message, rawHeaders, body: text }));
    })
      .on('error', reject)
      .end(body);
  });
}

/** With `hasSecret`, or without `openssl`, it has no certificates. */
export function deploy(directory: string, options: { network?: Network; hasSecret?: boolean }) {
  const environment = { ...BARE, names: true, tls: options.hasSecret !== true };
  return Deployment.create({ directory, environment, network: options.network });
}

/** The variables with which the supervisor of a host, or a command there, proves who it is. */
export function credentialsOf(deployment: Deployment, host: number): NodeJS.ProcessEnv {
  const { certificates } = deployment;
  if (certificates === undefined) return { BELLWETHER_SECRET: SECRET };
  const own = certificates.node(host, [deployment.hostOf(host)]);
  return { BELLWETHER_TLS_CA: certificates.ca, BELLWETHER_TLS_CERT: own };
}

export class Supervisor extends ManagedProcess {
  /** The flags of its next start. */
  readonly args: string[];
  readonly ports: Readonly<Record<'http' | 'tcp' | 'proxy' | 'admin' | 'cluster', number>>;

  constructor(name: string, first: number, group: Supervisors, options: Options) {
    const [http, tcp, proxy, admin, cluster] = [first, first + 1, first + 2, first + 3, first + 4];
    const { programPort: own, directory } = group;
    const mappings = [`${http}:${own}`, `${tcp}:${own + 1}/tcp`, `${proxy}:${own + 2}/proxy`];
    const flags = mappings.flatMap((it) => ['--port', `127.0.0.1:${it}`]);
    flags.push('--admin', `${admin}`, '--replica-name', name, ...(options.flags ?? []));
    // A later --data takes its place.
    flags.unshift('--no-data');
    const at = NAMES.indexOf(name);
    const environment = {
      ...(options.count !== 1 && {
        ...group.environment,
        ...credentialsOf(group.deployment, at + 1),
        BELLWETHER_PORT: `${cluster}`,
      }),
      XDG_STATE_HOME: directory,
      TCP_PORT: `${own + 1}`,
      PROXY_PORT: `${own + 2}`,
      JOURNAL: join(directory, 'journal'),
      BROKEN_IF: join(directory, `broken-${name}`),
      ...options.environment,
    };
    const program = options.program ?? SERVER;
    const command = (): Command => [...BELLWETHER, 'run', ...flags, '--', ...program];
    super(() => options.wrap?.(command(), at) ?? command(), { name, environment });
    this.args = flags;
    this.ports = { http, tcp, proxy, admin, cluster };
  }

  /** Waits for the program, as any request does. */
  async instance(): Promise<Instance> {
    const ask = async () => {
      this.assertRunning();
      return call(this.ports.http, '/').catch(() => undefined);
    };
    return JSON.parse((await poll('its port', WAIT.timeout, ask)).body) as Instance;
  }

  async probe(name: string): Promise<number> {
    return (await call(this.ports.admin, `/${name}`)).status;
  }

  async metric(name: string): Promise<number> {
    const { body } = await call(this.ports.admin, '/metrics');
    return Number(new RegExp(`^bellwether_${name} (.*)`, 'm').exec(body)?.[1]);
  }

  async said(pattern: RegExp): Promise<void> {
    await this.process!.waitForOutput(pattern);
  }
}

export interface Options {
  /** Default: 3. One runs alone. */
  readonly count?: number;
  /** The replicas share `SECRET`, and have no certificates. */
  readonly hasSecret?: boolean;
  readonly flags?: readonly string[];
  readonly program?: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
  /** Changes the command of the supervisor at that place. */
  readonly wrap?: (command: Command, at: number) => Command;
}

export class Supervisors {
  readonly directory: string;
  readonly deployment: Deployment;
  readonly programPort: number;
  /** The variables of a command. */
  readonly environment: NodeJS.ProcessEnv;
  readonly all: readonly Supervisor[];

  private constructor(directory: string, deployment: Deployment, first: number, options: Options) {
    const names = NAMES.slice(0, options.count ?? 3);
    const firstOf = (at: number): number => first + 3 + at * PORTS_EACH;
    const places = names.map((_, at) => `${deployment.hostOf(at + 1)}:${firstOf(at) + 4}`);
    this.directory = directory;
    this.deployment = deployment;
    this.programPort = first;
    this.environment = { BELLWETHER_DISCOVERY: places.join(), ...credentialsOf(deployment, 1) };
    this.all = names.map((name, at) => new Supervisor(name, firstOf(at), this, options));
  }

  static async create(options: Options = {}): Promise<Supervisors> {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-run-test-'));
    const deployment = await deploy(directory, options);
    const first = await findFreePortBlock(3 + 3 * PORTS_EACH);
    return new Supervisors(directory, deployment, first, options);
  }

  /** Resolves when all forward to the program. */
  async start(): Promise<this> {
    for (const it of this.all) it.start();
    await Promise.all(this.all.map((it) => it.instance()));
    return this;
  }

  async roles() {
    const instance = await this.all.find((it) => it.shouldRun && !it.isPaused)!.instance();
    const active = this.all.find(({ name }) => name === instance.replica)!;
    const [standby, other] = this.all.filter((it) => it !== active) as [Supervisor, Supervisor];
    return { instance, active, standby, other };
  }

  /** How often the program has received this request line. */
  executions(line: string): number {
    const file = join(this.directory, 'journal');
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
    return lines.filter((it) => it === line).length;
  }

  command(...args: readonly string[]) {
    return bellwether(args, this.environment);
  }

  async destroy(onKilled?: () => void): Promise<void> {
    await Promise.all(this.all.map((it) => it.kill()));
    onKilled?.();
    this.deployment.destroy();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export async function bellwether(args: readonly string[], environment: NodeJS.ProcessEnv = {}) {
  const running = new ServerProcess([...BELLWETHER, ...args], environment);
  await running.waitForEnd();
  return { code: running.exitCode, output: running.output };
}
