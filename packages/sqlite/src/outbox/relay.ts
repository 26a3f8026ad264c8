import { realTime } from '@bellwether/basics';
import type { GroupOutbox, OutboxBacklog } from '@bellwether/cluster/internal';
import type { Application } from '../application.ts';
import { OUTBOX_LIMITS } from '../limits.ts';
import type { OpenState } from '../machine/open-state.ts';
import { ignore, readCurrent, type Replica, untimed } from '../replica.ts';
import type { Outbox } from './puts.ts';
import { QueueRelay, type RelayOwner } from './queue-relay.ts';
import { readHeads } from './rows.ts';

const headsIn = ({ store }: OpenState): Map<string, string> => readHeads(store.reading);

/**
 * Decides when this replica moves the outbox's rows to their queues. The database's leader does so
 * at once. The others look a moment later, because the leader may be busy or of an older release.
 * Without rows, there is no timer.
 */
export class Relay implements Outbox, GroupOutbox, RelayOwner {
  readonly app: Application;
  readonly database: string;
  readonly replica: Replica;
  readonly #queues = new Map<string, QueueRelay>();
  /** By queue, the head for which a run has been started and has not failed. */
  readonly #handled = new Map<string, string>();
  readonly #prompt = new Chore(0, () => this.#relay((it) => !it.isFailing));
  readonly #retry = new Chore(OUTBOX_LIMITS.retryMs, () => this.#relay(() => true));
  readonly #marking = new Chore(OUTBOX_LIMITS.markMs, () => this.#tidy((it) => it.hasRowsToMark));
  readonly #expiry = new Chore(OUTBOX_LIMITS.expiryCheckMs, () => this.#tidy(() => true));
  #isClosed = false;

  /** Runs until the replica stops or the application closes. */
  constructor(replica: Replica, app: Application, database: string) {
    this.replica = replica;
    this.app = app;
    this.database = database;
    // A restore of the znodes ends the session, and takes the cursors back.
    const checkAll = (): void => {
      if (this.isStopped) return void app.client.off('connected', checkAll);
      this.#handled.clear();
      this.#prompt.schedule();
    };
    app.client.on('connected', checkAll);
    app.context?.onClose(() => void (this.#isClosed = true));
    replica.machine.on('replaced', checkAll);
    replica.machine.on('outbox', () => (this.#isLeader ? this.#prompt : this.#retry).schedule());
    checkAll();
  }

  get isStopped(): boolean {
    return this.#isClosed || this.replica.cluster.failure !== undefined;
  }

  backlogs(): readonly OutboxBacklog[] {
    return [...this.#queues.values()].map((it) => it.backlog);
  }

  async flush(queue: string): Promise<void> {
    if (!(await readCurrent(this.replica, headsIn, untimed())).has(queue)) return;
    const relay = this.#relayOf(queue);
    for (let isOver = false; !isOver;) {
      isOver = (await relay.run()) || relay.isFailing || this.isStopped;
    }
  }

  retain(): () => void {
    const renew = (): void => this.#queues.forEach((it) => void it.renew().catch(ignore));
    const timer = realTime.setInterval(renew, OUTBOX_LIMITS.renewMs).unref();
    return () => realTime.clearTimeout(timer);
  }

  onReceived(): void {
    this.#marking.schedule();
  }

  get #isLeader(): boolean {
    const { leadership, id } = this.replica.cluster;
    return leadership.leaderId === id;
  }

  #relayOf(queue: string): QueueRelay {
    if (!this.#queues.has(queue)) this.#queues.set(queue, new QueueRelay(this, queue));
    return this.#queues.get(queue)!;
  }

  /** Does not wait for the runs, so that one queue's backlog delays no other. */
  async #relay(isDue: (relay: QueueRelay) => boolean): Promise<void> {
    if (this.isStopped) return;
    const heads = await readCurrent(this.replica, headsIn, STALE).catch(() => undefined);
    if (heads === undefined) return this.#retry.schedule();
    for (const queue of this.#queues.keys()) {
      if (heads.has(queue)) continue;
      this.#queues.delete(queue);
      this.#handled.delete(queue);
    }
    for (const [queue, head] of heads) {
      if (this.#handled.get(queue) === head) continue;
      if (isDue(this.#relayOf(queue))) void this.#run(queue, head);
      else this.#retry.schedule();
    }
  }

  async #run(queue: string, head: string): Promise<void> {
    const relay = this.#relayOf(queue);
    this.#handled.set(queue, head);
    if (await relay.run()) return;
    this.#handled.delete(queue);
    (this.#isLeader && !relay.isFailing ? this.#prompt : this.#retry).schedule();
  }

  /** A write fails only while the database has a problem of its own, and the next round repeats it. */
  async #tidy(isDue: (relay: QueueRelay) => boolean): Promise<void> {
    if (this.isStopped || this.#queues.size === 0) return;
    for (const relay of [...this.#queues.values()].filter(isDue)) await relay.tidy().catch(ignore);
    this.#expiry.schedule();
  }
}

const STALE = { consistency: 'stale', timeoutMs: Infinity } as const;

/** Work that starts after a delay, and never overlaps with itself. Requests meanwhile are merged. */
class Chore {
  readonly #delayMs: number;
  readonly #work: () => Promise<void>;
  #state: 'idle' | 'scheduled' | 'running' | 'repeating' = 'idle';

  /** @param work must not reject */
  constructor(delayMs: number, work: () => Promise<void>) {
    this.#delayMs = delayMs;
    this.#work = work;
  }

  schedule(): void {
    if (this.#state === 'running') this.#state = 'repeating';
    if (this.#state !== 'idle') return;
    this.#state = 'scheduled';
    const start = (): void => {
      this.#state = 'running';
      void this.#work().then(() => this.#onEnded());
    };
    realTime.setTimeout(start, this.#delayMs).unref();
  }

  #onEnded(): void {
    const isRepeating = this.#state === 'repeating';
    this.#state = 'idle';
    if (isRepeating) this.schedule();
  }
}
