import { LEASE_LIMITS } from '@bellwether/cluster/internal';
import type { Deployment } from '../deployment.ts';
import { drawOutage } from '../faults.ts';
import type { SimulatedReplica } from '../simulated-replica.ts';
import { type Script, until, untilSettled } from '../waits.ts';
import type { BadJob, Program, Workload } from '../workload.ts';
import { AppProgram, RESTART_TIMEOUT_MS } from './app-program.ts';
import { BadJobs } from './bad-jobs.ts';
import { Bystander } from './bystander.ts';
import { ItemLedger } from './item-ledger.ts';
import { Promises } from './promises.ts';
import type { QueueProgram } from './queue-program.ts';
import { SimulatedProcess } from './simulated-process.ts';

/** The default of `leaseMs`, and the time within which a singleton moves with it. */
const LEASE_MS = 1_100;
const TAKEOVER_MS = 1_500;
/** The survivor of two voters counts from its takeover. */
const WITNESS_TAKEOVER_MS = 1_000;
const TAKEOVER_ROUND_TRIPS = 10;
/** After its second crash, an item may wait five times the restart timeout. */
const SUSPECT_MS_MAX = 8 * RESTART_TIMEOUT_MS;
/** Enough for an item to fail, unless its errors have no context. */
const ITEM_STRIKES = 4;
const ASK_INTERVAL_MS = 500;

/** Replicas of `joinCluster`. */
export class AppWorkload implements Workload {
  readonly #deployment: Deployment;
  readonly #promises: Promises;
  readonly #programs = new Map<SimulatedReplica, AppProgram>();
  readonly #ledger: ItemLedger;
  readonly #badJobs: BadJobs;
  readonly #bystander: Bystander;
  #isProducing = true;

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
    this.#promises = new Promises(deployment);
    this.#ledger = new ItemLedger(deployment, this.#promises);
    this.#badJobs = new BadJobs(deployment, this.#promises);
    this.#bystander = new Bystander(deployment, this.#promises);
  }

  start(replica: SimulatedReplica): Program {
    const program = new AppProgram({
      replica,
      id: `r${this.#programs.size}`,
      promises: this.#promises,
      process: new SimulatedProcess(replica),
      bystander: this.#bystander,
      ledger: this.#ledger,
      badJobs: this.#badJobs,
      settings: this.#deployment.settings,
      isProducing: () => this.#isProducing,
    });
    this.#programs.set(replica, program);
    return program;
  }

  expectTakeover(): void {
    const { world, spared } = this.#deployment;
    const starts = (): number =>
      [...this.#programs.values()].reduce((sum, { counts }) => sum + counts.singleton, 0);
    const before = starts();
    if (this.#promises.isHeldAmong(spared, 'singleton') || this.#promises.isSingletonOnTrial)
      return;
    world.after(this.#takeoverMs, () => {
      if (starts() === before)
        this.#promises.fail('progress', 'the singleton has not moved in time');
    });
  }

  *outlastLease(): Script {
    const deployment = this.#deployment;
    const { leaseMs = LEASE_MS } = deployment.settings;
    const holder = this.#promises.holderOf('singleton')!;
    const { replica } = holder;
    const fault = drawOutage(deployment);
    replica.note(`fault: ${fault.name}, for half of the lease`);
    const endShort = fault.begin(deployment, replica.pod);
    yield leaseMs / 2;
    endShort();
    yield leaseMs;
    yield* untilSettled(deployment);
    if (holder.signal.aborted)
      this.#promises.fail('sessionKept', `the singleton has not outlasted a short ${fault.name}`);
    replica.note(`fault: ${fault.name}`);
    const waitMs = this.#takeoverMs + (deployment.isArmed ? WITNESS_TAKEOVER_MS : 0);
    const end = fault.begin(deployment, replica.pod);
    const others = deployment.pods.map((it) => it.replica).filter((it) => it !== replica);
    const obstacle = () =>
      this.#promises.isHeldAmong(others, 'singleton') ? undefined : 'the singleton has not moved';
    yield* until(deployment, obstacle, 'progress', waitMs);
    end();
  }

  *runBadJob(kind: BadJob): Script {
    const { world, random } = this.#deployment;
    const badJobs = this.#badJobs;
    if (kind === 'crashing-route' || kind === 'silent-holder')
      return yield* this.#troubleBystander(kind);
    if (kind === 'crashing-singleton' || kind === 'crashing-cron') {
      badJobs.begin(kind, random.pick([2, 3]));
      return yield* until(
        this.#deployment,
        () => badJobs.kind && `the ${kind} does not run again`,
        'progress',
        SUSPECT_MS_MAX,
      );
    }
    badJobs.begin(kind, ITEM_STRIKES);
    const behaviour = kind === 'crashing-item' ? 'crashes' : 'blocks';
    const item = {
      id: `${kind}-${Math.round(world.nowMs)}`,
      behaviour,
      // The items of `take` have no context.
      ...(kind === 'crashing-item' && ({ queue: 'limited' } as const)),
      attempts: random.pick([2, 3]),
    } as const;
    this.#withQueues((queues) => queues.put(item));
    yield* this.#untilQueues(async (queues) => {
      const hasEnded =
        this.#ledger.hasSucceeded(item.id) || (await queues.failedIds()).includes(item.id);
      return hasEnded ? undefined : `${item.id} is neither done nor failed`;
    });
    badJobs.end();
  }

  *finish(): Script {
    if (this.#deployment.settings.hasQueues === false) return;
    this.#isProducing = false;
    // Lets the last puts arrive.
    yield ASK_INTERVAL_MS;
    yield* this.#untilQueues((queues) => queues.audit());
  }

  watchProgress(replicas: readonly SimulatedReplica[]): () => string | undefined {
    const counts = replicas.map((replica) => this.#programs.get(replica)!.counts);
    const before = counts.map((it) => ({ ...it }));
    const advanced = (what: keyof AppProgram['counts']): number =>
      counts.filter((it, at) => it[what] > before[at]![what]).length;
    return () => {
      if (advanced('writes') < replicas.length) return 'a replica cannot write';
      if (advanced('lock') === 0) return 'no replica gets the lock';
      if (advanced('cron') === 0) return 'the cron job does not run';
      if (this.#promises.isHeldAmong(replicas, 'singleton')) return undefined;
      return 'no replica runs the singleton with the highest token';
    };
  }

  get #takeoverMs(): number {
    const { world, settings } = this.#deployment;
    const longerMs = ((settings.leaseMs ?? LEASE_MS) - LEASE_MS) * LEASE_LIMITS.driftFactor;
    return TAKEOVER_MS + longerMs + TAKEOVER_ROUND_TRIPS * world.conditions.roundTripMs;
  }

  *#troubleBystander(kind: 'crashing-route' | 'silent-holder'): Script {
    const item = { id: kind, queue: 'long', behaviour: 'lasts', attempts: 1 } as const;
    this.#withQueues((queues) => queues.put(item));
    yield* kind === 'crashing-route'
      ? this.#bystander.crashRoutes()
      : this.#bystander.silenceHolder();
    yield* until(this.#deployment, () =>
      this.#ledger.hasSucceeded(kind) ? undefined : 'the healthy item is not done',
    );
  }

  /** Runs `work` on a random replica, if that has joined. A failure is only logged. */
  #withQueues(work: (queues: QueueProgram) => Promise<unknown>): void {
    const { pods, random } = this.#deployment;
    const { replica } = random.pick(pods);
    const queues = this.#programs.get(replica)?.queues;
    if (queues === undefined) return;
    replica.thread.post(0, () => void work(queues).catch((error) => replica.note(String(error))));
  }

  /** Asks the replicas until one finds no obstacle. */
  #untilQueues(ask: (queues: QueueProgram) => Promise<string | undefined>): Script {
    const { world } = this.#deployment;
    let obstacle: string | undefined = 'no replica can read the queues';
    let askedMs = -Infinity;
    const check = (): string | undefined => {
      if (obstacle === undefined || world.nowMs < askedMs + ASK_INTERVAL_MS) return obstacle;
      askedMs = world.nowMs;
      this.#withQueues(async (queues) => (obstacle = await ask(queues)));
      return obstacle;
    };
    return until(this.#deployment, check, 'progress', SUSPECT_MS_MAX);
  }
}
