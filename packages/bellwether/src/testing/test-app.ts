import { randomBytes } from 'node:crypto';
import { inspect } from 'node:util';
import type { App } from '../app/app.ts';
import type { JoinOptions } from '../app/options.ts';
import { PACE_MS } from '../objects/limits.ts';
import { AppNode, type AppNodeOptions } from './app-node.ts';
import { Ensemble } from './ensemble.ts';
import { findFreePortPairs } from './ports.ts';
import { BaseTestNodes, type TestNodes } from './test-nodes.ts';
import { isPairReady, mayContinueAlone } from './witness-link.ts';

/** All of them vote. */
const REPLICAS_MAX = 5;

const CHOSEN_OPTIONS = [
  'discovery',
  'port',
  'host',
  'dataDir',
  'servers',
  'clientPort',
  'replicaName',
  'expectedReplicas',
  'maxVoters',
  'minCopies',
  'signal',
] as const;

/** The options of `joinCluster`, for all replicas, without those that the helper chooses. */
export interface TestAppOptions<Parts = unknown> extends Omit<
  JoinOptions,
  (typeof CHOSEN_OPTIONS)[number]
> {
  /** From 1 to 5. Default: 3. */
  readonly replicas?: number;
  /**
   * The program, which opens its databases and declares its jobs. It is called whenever a replica
   * starts or restarts. The properties that it returns become those of the replica.
   */
  readonly setup?: (app: App, id: number) => Parts | Promise<Parts>;
}

/** One replica of a test application. */
export type TestReplica<Parts = unknown> = (Parts extends object ? Parts : unknown) & {
  readonly id: number;
  readonly app: App;
};

/**
 * The replicas of an application, with their databases. They ignore the environment variables.
 *
 * For a deploy, call a replica's `app.close()`, and then `restart`. Operations wait for the
 * databases' leaders, but not for locks and singletons to move. A killed replica's signals abort
 * and its calls reject; end the servers and timers of `setup` in `app.once('close')`. Background
 * errors go to `app.on('error')`, and do not fail the test. `sessionTimeoutMs` defaults to 5,000, with
 * which cron runs and queue items move as fast as singletons.
 */
export interface TestApp<Parts = unknown> extends TestNodes<TestReplica<Parts>> {
  /** The options with which a script connects to these replicas. */
  readonly connectOptions: Pick<JoinOptions, 'name' | 'discovery' | 'secret' | 'tls'>;
  /** Crashes all replicas, ends all partitions, and starts the replicas from their data. */
  restartAll(): Promise<void>;
}

/**
 * Starts an application in this process, on free loopback ports and in a temporary directory.
 * Resolves when `setup` has run on every replica.
 *
 * @throws TypeError for an invalid option; otherwise what `joinCluster` or `setup` throws
 * @example
 * ```ts
 * import { startTestApp } from 'bellwether/testing';
 *
 * const shop = await startTestApp();
 * await shop.node(1).app.map('prices').set('tea', 3);
 * await shop.kill(1);
 * console.log(await shop.node(2).app.map('prices').read('tea')); // 3
 * await shop.stop();
 * ```
 */
export async function startTestApp<Parts = unknown>(
  options: TestAppOptions<Parts> = {},
): Promise<TestApp<Parts>> {
  checkOptions(options);
  const { replicas = 3, setup, ...given } = options;
  const secret = given.secret ?? (given.tls ? undefined : randomBytes(16).toString('hex'));
  // Jobs then move as fast as singletons, so that a test of a crash does not take half a minute.
  const join = { ...given, secret, sessionTimeoutMs: given.sessionTimeoutMs ?? PACE_MS };
  const app = new RunningTestApp<Parts>(replicas, { join, setup });
  await app.start();
  return app;
}

function checkOptions(options: TestAppOptions): void {
  if (typeof options !== 'object' || options === null) {
    throw new TypeError('startTestApp() takes an object, such as { setup: (app) => ... }');
  }
  const { replicas = 3, setup } = options;
  if (!Number.isInteger(replicas) || replicas < 1 || replicas > REPLICAS_MAX) {
    throw new TypeError(
      `startTestApp(): replicas is ${inspect(replicas)}, but must be from 1 to ${REPLICAS_MAX}`,
    );
  }
  if (setup !== undefined && typeof setup !== 'function') {
    throw new TypeError('startTestApp(): setup must be a function, such as (app) => ...');
  }
  const chosen = CHOSEN_OPTIONS.find((name) => Reflect.get(options, name) !== undefined);
  if (chosen === undefined) return;
  throw new TypeError(`startTestApp() chooses ${chosen} itself: remove that option`);
}

class RunningTestApp<Parts>
  extends BaseTestNodes<AppNode, TestReplica<Parts>>
  implements TestApp<Parts>
{
  protected override readonly sizeOption = 'replicas';
  readonly #join: JoinOptions;

  constructor(replicas: number, { join, setup }: AppNodeOptions) {
    super(
      new Ensemble(
        replicas,
        (plan) => AppNode.start(plan, { join: { ...join, ...this.connectOptions }, setup }),
        findFreePortPairs,
      ),
    );
    this.#join = join;
  }

  get connectOptions(): TestApp['connectOptions'] {
    const { name, secret, tls } = this.#join;
    const discovery = this.ensemble.peers.map(({ host, port }) => `${host}:${port}`);
    return { name, discovery, secret, tls };
  }

  restartAll(): Promise<void> {
    return this.change(async () => {
      await Promise.all(this.ensemble.ids.map((id) => this.crash(id)));
      this.healNetwork();
      await this.ensemble.startAll();
    });
  }

  protected viewOf(node: AppNode): TestReplica<Parts> {
    return node.view as TestReplica<Parts>;
  }

  protected override checkRestart(id: number): void {
    if (this.ensemble.wouldHaveQuorum(id)) return;
    throw new Error(`replica ${id} cannot start without a majority: call heal() or restartAll()`);
  }

  /** Also waits for each group that the majority can elect a leader for. */
  protected override async settle(): Promise<void> {
    await super.settle();
    await this.ensemble.waitFor('the databases and groups to have leaders', () => {
      const { majority } = this.ensemble;
      const isAmong = (id: number): boolean => majority.some((node) => node.id === id);
      const replicas = majority.flatMap(({ groups }) => groups);
      return replicas.every(({ name, cluster: { id, leadership, status } }) => {
        const copies = replicas.filter((it) => it.name === name).map((it) => it.cluster.status);
        if (this.ensemble.ids.length === 2 && !isPairReady(copies)) return false;
        const { raft, peers } = status;
        const { voters } = raft.membership;
        const open = [id, ...peers.filter((it) => it.connected).map((it) => it.nodeId)];
        const votes = voters.filter((voter) => isAmong(voter) && open.includes(voter));
        if (votes.length <= voters.length / 2) {
          return !(this.ensemble.reachesWitness(id) && mayContinueAlone(status));
        }
        return leadership.isServing && isAmong(leadership.leaderId);
      });
    });
  }
}
