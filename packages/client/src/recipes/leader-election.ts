import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import { whenAborted } from '../abort-listeners.ts';
import type { Client } from '../client.ts';
import { callSafely } from '../call-safely.ts';
import { isClientError } from '../errors.ts';
import { checkOptions } from '../arguments.ts';
import { joinPath } from '../paths.ts';
import { LOCK_OPTIONS, type LockOptions } from './lock.ts';
import { Alarm } from './support/alarm.ts';
import { sortContenders } from '@bellwether/protocol';
import { CHANGES_OPTIONS, type ChangesOptions } from './support/follower.ts';
import { WHEN_SUSPENDED_DEFAULT, type Hold } from './support/hold.ts';
import { acquire, nearest, type WaitQueueOptions } from './support/wait-queue.ts';
import { waitFor, type WaitOptions } from './support/wait.ts';
import { isAborted, retry } from './support/retry.ts';
import { isStop, workWith } from './support/work.ts';
import { blockedByHolder, readContenderIds } from './support/contenders.ts';

/** The leader of an election. */
export interface Leader {
  readonly id: string;
  readonly path: string;
  /** The leader's fencing token. */
  readonly fencingToken: number;
}

/** The leader's task. It must stop when the leadership's signal aborts. */
type LeaderWork = (leadership: Hold) => Promise<void> | void;

/** Options of `LeaderElection.run`. */
export interface RunOptions {
  /** Ends the run; if this client is the leader, it resigns. */
  readonly signal?: AbortSignal | undefined;
}
const RUN_OPTIONS: KnownOptions<RunOptions> = { signal: 'signal' };

/**
 * A leader election: one leader at a time, in the order of campaigning.
 *
 * Guarantees: those of `Lock`, with the leadership as the hold. There is no other leader while the
 * leader's session is alive, `fencingToken` increases from leader to leader, and `signal` aborts as
 * soon as the leadership may be lost. Each candidate watches only its predecessor. Observers may
 * miss a short-lived leader.
 *
 * Suspension and session loss are handled as in `Lock`. After its signal aborts, a leader must
 * campaign again; `run` does so automatically.
 *
 * Compatible with kazoo's Election and Lock, or with Curator's LeaderLatch if `layout` is
 * `curator`.
 *
 * @example
 * ```ts
 * import { Client } from 'bellwether/client';
 * import { LeaderElection } from 'bellwether/recipes';
 *
 * const client = await Client.connect('zk1:2181,zk2:2181,zk3:2181');
 * const election = new LeaderElection(client, '/leader', { id: 'worker 1' });
 * const leadership = await election.campaign(); // waits until this client leads
 * leadership.signal.addEventListener('abort', () => console.log('no longer the leader'));
 * ```
 */
export class LeaderElection {
  readonly #client: Client;
  readonly #waitQueue: WaitQueueOptions;
  /** The most recent leadership; earlier ones have ended. */
  #leadership: Hold | undefined;
  readonly #campaigns = new Set<AbortController>();

  /** @param path the election's znode, created if missing; its children are the candidates */
  constructor(client: Client, path: string, options: LockOptions = NO_OPTIONS) {
    checkOptions(options, LOCK_OPTIONS);
    const { id = '', layout = 'kazoo', whenSuspended = WHEN_SUSPENDED_DEFAULT } = options;
    this.#client = client;
    this.#waitQueue = { path, layout, whenSuspended, role: 'latch', data: id, blocker: nearest };
  }

  /**
   * Waits until this client is the leader. The hold's signal aborts when the leadership may be
   * lost, and its `release` resigns. Rejects with `operationTimeout`, `aborted`, `closed` or a
   * server error.
   */
  campaign(options: WaitOptions = NO_OPTIONS): Promise<Hold> {
    return waitFor(this.#client, options, (signal) => this.#campaign(signal), {
      ...blockedByHolder(this.#client, this.#waitQueue.path),
      discard: (leadership) => leadership.lose('acquired after the deadline'),
    });
  }

  /**
   * Gives up the leadership and cancels pending campaigns, which reject with `aborted`. Resolves
   * when another candidate can lead.
   */
  async resign(options: WaitOptions = NO_OPTIONS): Promise<void> {
    for (const campaign of this.#campaigns) campaign.abort();
    await this.#leadership?.release(options);
  }

  /**
   * Campaigns and runs `work` as the leader, repeatedly, until the signal aborts. `work` must stop
   * when the leadership's signal aborts; if it returns, the leadership is released. If `work`
   * rejects while leading, the run rejects. Losing the leadership does not end the run: the client
   * emits a `problem`, whose `cause` is the error of `work`, and campaigns again once `work` has
   * ended.
   */
  run(work: LeaderWork, options?: RunOptions): Promise<void>;
  /** @deprecated The signal is an option: `run(work, { signal })`. */
  run(work: LeaderWork, signal: AbortSignal): Promise<void>;
  async run(work: LeaderWork, given: RunOptions | AbortSignal = NO_OPTIONS): Promise<void> {
    const options = 'aborted' in given ? { signal: given } : given;
    checkOptions(options, RUN_OPTIONS);
    const { signal } = options;
    while (!isAborted(signal)) {
      let leadership: Hold;
      try {
        leadership = await this.campaign({ signal });
      } catch (error) {
        if (isAborted(signal)) return;
        throw error;
      }
      await this.#lead(leadership, work, signal);
    }
  }

  /** Reads the leader from the connected server, which may lag. Resolves with null if none. */
  leader(options: WaitOptions = NO_OPTIONS): Promise<Leader | null> {
    const { path } = this.#waitQueue;
    const find = (): Promise<Leader | null> => this.#findLeader(undefined);
    return waitFor(this.#client, options, (signal) => retry(this.#client, find, signal), {
      path,
    });
  }

  /** Lists the `id`s of the leader and the other candidates, in order. */
  candidates(options: WaitOptions = NO_OPTIONS): Promise<readonly string[]> {
    return readContenderIds(this.#client, this.#waitQueue.path, options);
  }

  /** Yields the current leader, or null, and each change, until aborted or the client closes. */
  async *observe(options: ChangesOptions = NO_OPTIONS): AsyncGenerator<Leader | null, void> {
    checkOptions(options, CHANGES_OPTIONS);
    const { signal } = options;
    const alarm = new Alarm();
    this.#client.on('closed', alarm.ring);
    let last: string | undefined;
    try {
      while (!isAborted(signal) && this.#client.state !== 'closed') {
        const leader = await retry(this.#client, () => this.#findLeader(alarm), signal);
        const path = leader?.path ?? '';
        if (path !== last) yield leader;
        last = path;
        await alarm.wait(signal);
      }
    } catch (error) {
      if (signal?.aborted !== true && !isClientError(error, 'closed')) throw error;
    } finally {
      this.#client.off('closed', alarm.ring);
      alarm.close();
    }
  }

  async #lead(leadership: Hold, work: LeaderWork, signal?: AbortSignal): Promise<void> {
    // Its rejection is reported below.
    const resign = (): void => void leadership.release().catch(() => undefined);
    const stopListening = whenAborted(signal, resign);
    try {
      await workWith(leadership, work);
    } catch (error) {
      if (isAborted(signal) && isStop(error, leadership.signal)) return;
      if (leadership.loss === undefined) throw error;
      callSafely(() => this.#client.emit('problem', error as Error));
    } finally {
      stopListening();
    }
  }

  async #campaign(signal: AbortSignal): Promise<Hold> {
    const campaign = new AbortController();
    const end = (): void => campaign.abort(signal.reason);
    this.#campaigns.add(campaign);
    const stopListening = whenAborted(signal, end);
    try {
      const leadership = await acquire(this.#client, this.#waitQueue, { signal: campaign.signal });
      this.#leadership = leadership;
      return leadership;
    } finally {
      stopListening();
      this.#campaigns.delete(campaign);
    }
  }

  /** Watches only the leader's znode, or the list of candidates if there is no leader. */
  async #findLeader(alarm: Alarm | undefined): Promise<Leader | null> {
    const { path } = this.#waitQueue;
    for (;;) {
      const [first] = sortContenders(await this.#children(path));
      if (first === undefined) {
        if (alarm === undefined || (await this.#watchForCandidates(alarm))) return null;
        continue;
      }
      const leader = joinPath(path, first.name);
      try {
        const { data, stat } = await this.#client.getData(leader, alarm?.watch ?? {});
        return { id: data.toString(), path: leader, fencingToken: stat.czxid };
      } catch (error) {
        if (!isClientError(error, 'noNode')) throw error;
      }
    }
  }

  async #children(path: string): Promise<readonly string[]> {
    try {
      return (await this.#client.getChildren(path)).children;
    } catch (error) {
      if (isClientError(error, 'noNode')) return [];
      throw error;
    }
  }

  /** Returns false if a candidate has appeared in the meantime. */
  async #watchForCandidates({ watch }: Alarm): Promise<boolean> {
    const { path } = this.#waitQueue;
    try {
      const { children } = await this.#client.getChildren(path, watch);
      return sortContenders(children).length === 0;
    } catch (error) {
      if (!isClientError(error, 'noNode')) throw error;
      return (await this.#client.exists(path, watch)) === null;
    }
  }
}
