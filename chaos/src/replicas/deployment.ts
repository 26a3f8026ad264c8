import { randomBytes } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { RandomSource } from '@bellwether/simulator';
import {
  BIND_ANY,
  CertificateAuthority,
  isAlive,
  MACHINE_SETUPS,
  type MachineSetup,
  WallClocks,
} from '@bellwether/testbed';
import { EventLog, nowMs } from './events.ts';
import { reportsRecentKill, type Split } from './promises.ts';
import { PM2_PROGRAM, type Releases } from './releases.ts';
import { Replica } from './replica.ts';
import { Pm2Service, Service, type ServiceOptions } from './service.ts';
import { hasFailingDisks, isCrowded, type Settings, usesPm2 } from './settings.ts';
import { SHARED_NAME, type Site } from './site.ts';

const WATCH_MS = 50;
const BAD_ITEM_REPORT = /^queue .*(a bad item|did not finish within timeoutMs)/;
const CRASH_REPORT =
  /is held back|^queue .*(?:its process on \S+ died|was interrupted and does not count)/;
const DAY_MS = 86_400_000;
/** Fills up within half an hour. */
const ENDURED_HISTORY = { bytesMax: 128 * 2 ** 20 };
/** Without a majority, the requests of a replica that stops would only time out. */
const DISTURBED_DRAIN_MS = 500;
/** The last has the service's name as its host name, as with `hostname:` in Compose. */
const CONTAINER_SETUPS = [
  MACHINE_SETUPS.Docker,
  { ...MACHINE_SETUPS.Docker, prepare: BIND_ANY },
  { hosts: `OWN ${SHARED_NAME}` },
];

export type Placement = Partial<Pick<ServiceOptions, 'host' | 'volume' | 'size' | 'environment'>>;

/** What the current step excuses. By default, no request fails and no replica loses anything. */
export interface Excuses {
  /** The jobs of a replica that has thrown may be held back, until the step has settled. */
  heldBack?: boolean;
  /** Requests may fail, and replicas may report errors and lose their holds. */
  disturbance?: boolean;
  /** These replicas keep their holds even so. */
  spared?: readonly Replica[];
  /** The cluster may restart from its survivors. If it reports that, it may lose this much. */
  restart?: 'no writes' | 'latest writes';
  /** Replicas may report that the witness fails. */
  witnessFailure?: boolean;
  /** No replica with the state is left. */
  emptyStart?: boolean;
}

export const newSecret = (): string => randomBytes(32).toString('hex');

/** One certificate for all replicas. */
function createTls(): object {
  const terms = { to: new Date(Date.now() + 90 * DAY_MS) };
  const authority = new CertificateAuthority('shop CA');
  const { key, cert } = authority.issue([SHARED_NAME], terms);
  return { material: { key, cert, ca: [authority.certificate], crl: [] } };
}

/** The application's services on a site, and the replicas that they run. */
export class Deployment {
  readonly settings: Settings;
  readonly site: Site;
  readonly releases: Releases;
  readonly events: EventLog;
  readonly problems: string[] = [];
  readonly splits: Split[] = [];
  excuses: Excuses = {};
  secrets = [newSecret()];
  /** With `--endure`, the service that no step ends. */
  lasting: Service | undefined;
  readonly #random: RandomSource;
  readonly #services = new Map<string, Service>();
  readonly #replicas = new Map<string, Replica>();
  /** The time of the latest kill on each host, by its name. */
  readonly #killedMs = new Map<string, number>();
  readonly #machines: readonly MachineSetup[];
  readonly #tls: object | undefined;
  readonly #watcher = setInterval(() => this.watch(), WATCH_MS);

  constructor(settings: Settings, site: Site, releases: Releases) {
    this.settings = settings;
    this.site = site;
    this.releases = releases;
    this.events = new EventLog(join(site.directory, 'logs', 'events.jsonl'));
    this.#random = new RandomSource(settings.seed, 'deployment');
    this.#tls = settings.security === 'certificates' ? createTls() : undefined;
    const setups = settings.layout === 'pods' ? CONTAINER_SETUPS : Object.values(MACHINE_SETUPS);
    // An earlier release may form no cluster on the others.
    this.#machines =
      settings.from === undefined
        ? this.#random.shuffled<MachineSetup>(setups)
        : [MACHINE_SETUPS.Docker];
  }

  /** The services that should run, oldest first. */
  get services(): readonly Service[] {
    return [...this.#services.values()].filter(({ state }) => state === 'running');
  }

  /** The services that a step may end. */
  get replaceable(): readonly Service[] {
    return this.services.filter((service) => service !== this.lasting);
  }

  /** The processes that run, including those that are joining or leaving. */
  get replicas(): readonly Replica[] {
    return [...this.#replicas.values()];
  }

  /** The replicas behind the load balancer, which never spans a split. */
  get routed(): readonly Replica[] {
    const hidden = this.splits.find(({ toMs }) => toMs === Infinity)?.services ?? [];
    return this.replicasOf(this.services.filter(({ name }) => !hidden.includes(name)));
  }

  get size(): number {
    return this.services.reduce((sum, { size }) => sum + size, 0);
  }

  /** True if every replica uses the witness. */
  get isWitnessed(): boolean {
    const usesIt = ({ release, service }: Replica): boolean =>
      release === 'tested' && service.hasWitness;
    return this.settings.hasWitness && this.replicas.every(usesIt);
  }

  /** The fewest replicas that tolerate the failure of one. */
  get redundantSize(): number {
    return this.isWitnessed ? 2 : 3;
  }

  get secretEnvironment(): NodeJS.ProcessEnv {
    return this.#tls === undefined ? { BELLWETHER_SECRET: this.secrets.join() } : {};
  }

  replicasOf(services: readonly Service[]): readonly Replica[] {
    return this.replicas.filter(({ service }) => services.includes(service));
  }

  /** Starts a service, by default on an unused host with an empty volume. */
  add(placement: Placement = {}): Service {
    const { site, settings } = this;
    const { host = site.freeHosts[0]!, size = 1 } = placement;
    const name = `app${host}-${this.#services.size + 1}`;
    const kind = hasFailingDisks(settings) ? 'disk' : 'directory';
    const volume = placement.volume ?? (settings.hasDisks ? site.createVolume(kind) : undefined);
    const environment = {
      NODE_ENV: 'production',
      SERVICE_NAME: name,
      EVENTS_FILE: this.events.file,
      JOIN_OPTIONS: JSON.stringify({
        tls: this.#tls,
        probationMs: settings.probationMs,
        restartTimeoutMs: settings.restartTimeoutMs,
        history: settings.hasDisks && settings.endureMinutes ? ENDURED_HISTORY : undefined,
      }),
      BELLWETHER_DATA_DIR: volume && join(volume.directory, 'data'),
      ...this.#discoveryEnvironment(),
      ...this.secretEnvironment,
      ...site.witness?.environment,
      ...site.clockEnvironmentOf(host),
      ...placement.environment,
    };
    const machine = this.#machines[host % this.#machines.length]!;
    const options = {
      name,
      site,
      host,
      machine,
      volume,
      size,
      environment,
      script: this.releases.script,
    };
    const service = usesPm2(settings) ? new Pm2Service(options, PM2_PROGRAM) : new Service(options);
    this.trace(`start ${name} at ${service.address}, hosts file ${JSON.stringify(machine.hosts)}`);
    this.#services.set(name, service);
    site.occupy(host);
    service.start();
    return service;
  }

  /** Starts a service on the volume of one that has ended. A pod gets a new address. */
  addSuccessor({ host, volume, size }: Service, changes: Placement = {}): Service {
    return this.add({ ...(this.settings.layout !== 'pods' && { host }), volume, size, ...changes });
  }

  async end(services: readonly Service[], how: 'stop' | 'kill'): Promise<void> {
    const endOne = async (service: Service): Promise<void> => {
      this.trace(`${how} ${service.name}`);
      await service[how]();
      this.trace(`${service.name} has ended`);
      this.site.vacate(service.host);
    };
    await Promise.all(services.map(endOne));
    this.watch();
  }

  async destroy(): Promise<void> {
    await Promise.all([...this.#services.values()].map((service) => service.kill()));
    this.watch();
    clearInterval(this.#watcher);
    await this.site.destroy();
  }

  /** With the time, for comparison with the replicas' logs. */
  trace(text: string): void {
    const file = join(this.site.directory, 'logs', 'proof.log');
    appendFileSync(file, `${new Date().toISOString()} ${text}\n`);
  }

  readonly onProblem = (text: string): void => {
    this.problems.push(text);
    this.trace(`PROBLEM: ${text}`);
  };

  readonly onFailed = (text: string): void => {
    if (this.excuses.disturbance) this.trace(`excused: ${text}`);
    else this.onProblem(text);
  };

  #discoveryEnvironment(): NodeJS.ProcessEnv {
    const { layout, declaredSize } = this.settings;
    const { network, nameServers } = this.site;
    if (layout === 'local') return {};
    if (layout !== 'pods')
      return { BELLWETHER_DISCOVERY: network.hosts.map((host) => `app${host}`).join() };
    const server = this.#random.pick(nameServers);
    return {
      BELLWETHER_DISCOVERY: SHARED_NAME,
      BELLWETHER_EXPECTED_REPLICAS: String(declaredSize),
      BELLWETHER_DNS: server === nameServers[0] ? undefined : server.place,
    };
  }

  /** Notes the events and exits so far. */
  watch(): void {
    // Listed first, so that their last events are read before their exits are judged.
    const ended = this.replicas.filter(({ pid }) => !isAlive(pid));
    for (const event of this.events.read()) {
      if (event.kind === 'started') {
        this.#replicas.set(event.replica, new Replica(event, this.#services.get(event.service)!));
      }
      const replica = this.#replicas.get(event.replica);
      if (replica === undefined) continue;
      replica.onEvent(event);
      if (event.kind === 'error') this.#onError(replica, event.code, event.text);
      else if (event.kind === 'joined' && isCrowded(this.settings)) replica.raisePriority();
      else if (event.kind === 'lost') this.#onLost(replica, event.text);
      else if (event.kind === 'stopping') {
        void replica.close(this.excuses.disturbance ? DISTURBED_DRAIN_MS : undefined);
      }
    }
    for (const replica of ended) {
      this.#replicas.delete(replica.name);
      WallClocks.cleanUpAfter(replica.pid);
      if (replica.isKilled) this.#killedMs.set(`app${replica.service.host}`, nowMs());
      const problem = replica.onEnded();
      if (problem !== undefined) this.onProblem(problem);
    }
  }

  #onError({ name }: Replica, code: string | undefined, message: string): void {
    const text = `${name} reports ${code}: ${message}`;
    if (code === 'CLOCK_SKEW' && this.settings.hasWrongClocks) this.trace(text);
    else if (code === 'WITNESS_FAILED' && this.excuses.witnessFailure) this.trace(text);
    else if (BAD_ITEM_REPORT.test(message)) this.trace(text);
    else if (CRASH_REPORT.test(message) && this.excuses.heldBack) this.trace(text);
    else if (reportsRecentKill(message, this.#killedMs, nowMs())) this.trace(text);
    else if (code === 'CLUSTER_RESTARTED' && !this.excuses.restart) this.onProblem(text);
    else if (code === 'SPLIT_CLUSTER' && this.splits.at(-1)?.toMs !== Infinity)
      this.onProblem(text);
    else this.onFailed(text);
  }

  #onLost(replica: Replica, reason: string): void {
    const text = `${replica.name} has lost its holds: ${reason}`;
    if (this.excuses.spared?.includes(replica)) this.onProblem(`the healthy ${text}`);
    else this.onFailed(text);
  }
}
