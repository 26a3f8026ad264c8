import { rethrowLater } from '@bellwether/basics';
import { ClientError, isClientError, type Client } from '@bellwether/client';
import { retry, withDeadline } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { decodeKnown } from '../app-format.ts';
import { decodeRecord, encodeName } from '../app-znodes.ts';
import { checkOptions } from '../arguments.ts';
import { agree } from '../clock/vote.ts';
import type { AppContext, JobContext } from '../context.ts';
import { mergeSpans, type Span, spanAt, withUnrecorded } from '../jobs/spent-ticks.ts';
import { CRON_AHEAD_MS_MAX, RELEASE_MS_MAX } from '../limits.ts';
import { checkName } from '../object-path.ts';
import { settlesWithin } from '../within.ts';
import { NodeCronRuns, type Runner } from './node-cron-runs.ts';
import { ADAPTER_OPTIONS, type AdapterOptions, callOptionsOf } from './options.ts';

/** The `RunCoordinator` interface of node-cron, which calls these methods. */
export interface NodeCronCoordinator {
  /**
   * Resolves with true for at most one caller in the cluster.
   *
   * @param key the task's name, a colon, and the tick as an ISO date
   * @param timeoutMs node-cron's `distributedLease`, which here only limits the wait for a quorum
   */
  shouldRun(key: string, timeoutMs: number): Promise<boolean>;
  /** Records that the run has not crashed this process. */
  onComplete(key: string): Promise<void>;
}

interface Claim {
  readonly scheduledMs: number;
  /** Identifies the call that made the claim, in case its reply is lost. */
  readonly id: string;
  readonly runner?: Runner | undefined;
}

/** The JSON in a task's znode. Its `scheduledMs` is the highest that was claimed. */
interface Claims extends Claim {
  readonly spent: readonly Span[];
}

/** No request waits for a claim, so it can outlast a slow failover. */
const CLAIM_TIMEOUT_MS = 10_000;

const KEY = /^(.+):(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)$/s;

/**
 * Coordinates the `distributed` tasks of node-cron 4, so that one replica runs each tick:
 *
 *     cron.setRunCoordinator(nodeCronCoordinator(app));
 *
 * A claim never expires, so no clock can repeat a tick. node-cron follows the local clock, so a
 * replica whose clock is wrong leaves the ticks to the others. It skips a tick whose claim fails.
 *
 * A task that is blamed for a crash skips its ticks while it is held back.
 */
export function nodeCronCoordinator(
  app: Pick<AppContext, 'client' | 'root'>,
  options: AdapterOptions = {},
): NodeCronCoordinator {
  if (typeof (app as Partial<AppContext> | undefined)?.root !== 'string') {
    const message = 'nodeCronCoordinator(): expected the result of `await joinCluster()`';
    throw new ClusterError('BAD_OPTIONS', message);
  }
  checkOptions(options, ADAPTER_OPTIONS, 'nodeCronCoordinator');
  const coordinator = new Coordinator(app, options);
  return {
    shouldRun: (key, timeoutMs) => coordinator.shouldRun(key, timeoutMs),
    onComplete: (key) => coordinator.onComplete(key),
  };
}

/** A caller may pass only a client and a root. Crashes and outages then go unnoticed. */
type Host = Pick<AppContext, 'client' | 'root'> & {
  readonly wallMs?: () => number;
  readonly context?: JobContext;
};

class Coordinator {
  readonly #host: Host;
  readonly #options: AdapterOptions;
  readonly #runs: NodeCronRuns | undefined;
  /** The tasks that run here: the number of their runs, and the id of the latest claim. */
  readonly #running = new Map<string, { readonly count: number; readonly id: string }>();

  constructor(host: Host, options: AdapterOptions) {
    this.#host = host;
    this.#options = options;
    this.#runs = host.context && new NodeCronRuns(host.context);
    host.context?.onClose(async () => {
      await Promise.all([...this.#running].map(([name, { id }]) => this.#markDone(name, id)));
    });
  }

  async shouldRun(key: string, leaseMs: number | undefined): Promise<boolean> {
    const { client, context, wallMs = () => client.runtime.wallMs() } = this.#host;
    const { name, scheduledMs } = parseKey(key);
    const nowMs = wallMs();
    if (!agree(nowMs, client.runtime.wallMs())) return false;
    if (context?.startup.isDone === false) return false;
    const refusal = context?.outages.refusal(
      `node-cron task "${name}"`,
      callOptionsOf(this.#options),
    );
    if (refusal !== undefined) return rethrowLater(refusal);
    const [id, path] = [client.runtime.uuid(), this.#pathOf(name)];
    // node-cron awaits this call, and then runs the task.
    context?.crashGate.continueAs({ path, isRunning: true });
    const timeoutMs = Math.min(leaseMs ?? Infinity, this.#options.timeoutMs ?? CLAIM_TIMEOUT_MS);
    const isOurs = await withDeadline(client.runtime, { timeoutMs }, async (signal) => {
      const ours = { scheduledMs, id, runner: await this.#runs?.runner() };
      const follow: ClaimOptions['follow'] = async (previous) =>
        this.#runs?.follow({ name, path }, previous, signal) ?? {};
      return retry(client, () => claim(client, path, ours, { nowMs, signal, follow }), signal);
    }).catch((cause: unknown) => {
      if (!isClientError(cause, 'operationTimeout')) throw cause;
      const message = `node-cron task "${name}": no answer within ${timeoutMs} ms (timeoutMs)`;
      throw new ClientError('operationTimeout', { message, cause });
    });
    if (isOurs) this.#running.set(name, { id, count: (this.#running.get(name)?.count ?? 0) + 1 });
    return isOurs;
  }

  async onComplete(key: string): Promise<void> {
    const { name } = parseKey(key);
    const { count = 0, id = '' } = this.#running.get(name) ?? {};
    if (count > 1) this.#running.set(name, { id, count: count - 1 });
    else if (this.#running.delete(name)) await this.#markDone(name, id);
  }

  /** If this fails, the task only stays on this replica for some seconds. */
  async #markDone(name: string, id: string): Promise<void> {
    const { client } = this.#host;
    const path = this.#pathOf(name);
    const mark = async (): Promise<void> => {
      const { data, stat } = await client.getData(path);
      const stored = decodeRecord<Claims>(data);
      if (stored?.id !== id || stored.runner === undefined) return;
      const next = { ...stored, runner: { ...stored.runner, isDone: true } };
      await client.setData(path, JSON.stringify(next), { version: stat.version });
    };
    await settlesWithin(mark(), RELEASE_MS_MAX);
  }

  #pathOf(name: string): string {
    return `${this.#host.root}/node-cron/${encodeName(name)}`;
  }
}

function parseKey(key: string): { readonly name: string; readonly scheduledMs: number } {
  const [, name, time = ''] = KEY.exec(key) ?? [];
  const scheduledMs = Date.parse(time);
  if (Number.isNaN(scheduledMs)) {
    const message = `node-cron's key "${key}" is not a task name followed by ":" and an ISO date`;
    throw new ClusterError('BAD_OPTIONS', message);
  }
  checkName(name, 'node-cron task name');
  return { name, scheduledMs };
}

interface ClaimOptions {
  readonly nowMs: number;
  readonly signal: AbortSignal;
  readonly follow: (previous: Runner | undefined) => ReturnType<NodeCronRuns['follow']>;
}

/** Safe to repeat: a write that was applied is recognized by its id. */
async function claim(
  client: Client,
  path: string,
  ours: Claim,
  { nowMs, signal, follow }: ClaimOptions,
): Promise<boolean> {
  for (;;) {
    try {
      const { data, stat } = await client.getData(path, { signal });
      const stored =
        decodeKnown<Partial<Claims>>(path, data, (it) => Number.isFinite(it.scheduledMs)) ?? {};
      if (stored.id === ours.id) return true;
      const tickMs = ours.scheduledMs;
      const scheduledMs = Math.max(stored.scheduledMs ?? tickMs, tickMs);
      const spent = withUnrecorded(stored.spent ?? [], stored.scheduledMs, stat);
      // A tick that is due now may follow a later one, which a wrong clock has claimed.
      const isNow = (timeMs: number): boolean => Math.abs(timeMs - nowMs) <= CRON_AHEAD_MS_MAX;
      const isStale = tickMs < scheduledMs && (!isNow(tickMs) || isNow(scheduledMs));
      if (isStale || spanAt(spent, tickMs) !== undefined) return false;
      const inherited = isNow(tickMs) ? await follow(stored.runner) : {};
      if (inherited === undefined) return false;
      const runner = ours.runner && { ...ours.runner, ...inherited };
      const next: Claims = {
        ...ours,
        runner,
        scheduledMs,
        spent: mergeSpans(...spent, [tickMs, tickMs]),
      };
      await client.setData(path, JSON.stringify(next), { version: stat.version, signal });
      return true;
    } catch (error) {
      if (isClientError(error, 'noNode')) await client.ensurePath(path, { signal });
      else if (!isClientError(error, 'badVersion')) throw error;
    }
  }
}
