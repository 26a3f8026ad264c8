import { setTimeout as delay } from 'node:timers/promises';
import type { Hold } from '@bellwether/client/recipes';
import { PROCESS_LIMITS } from './limits.ts';
import {
  afterStart,
  acquireLock,
  type ProgramRecord,
  RECORD,
  recordsOf,
  replicasOf,
  type RunApp,
  type Start,
} from './shared-state.ts';

export interface Begun {
  readonly token: number;
  /** The tenure before this one, if its replica was lost. */
  readonly interrupted: ProgramRecord | undefined;
}

/**
 * The lock of one tenure, which may be lost and taken anew.
 *
 * Each start is in the record before a write proves that its lock is still held. So the next holder
 * of the lock finds it there, and a record that still has this tenure proves that there was none.
 */
export class TenureLock {
  hold: Hold;
  readonly #app: RunApp;
  readonly #onLost: () => void;
  /** The fencing tokens of its holds. */
  readonly #numbers: number[];

  constructor(app: RunApp, hold: Hold, onLost: () => void) {
    this.hold = hold;
    this.#app = app;
    this.#onLost = onLost;
    this.#numbers = [hold.fencingToken];
    hold.signal.addEventListener('abort', onLost);
  }

  /** True if another replica has started the program, or could do that without a trace. */
  get isReplaced(): boolean {
    const record = recordsOf(this.#app).get(RECORD);
    if (record !== undefined && record.tenure > this.#numbers[0]! && !this.owns(record))
      return true;
    return replicasOf(this.#app).some((it) => it.recordsFirst !== true);
  }

  owns(record: ProgramRecord | undefined): boolean {
    return record !== undefined && this.#numbers.includes(record.tenure);
  }

  stopWatching(): void {
    this.hold.signal.removeEventListener('abort', this.#onLost);
  }

  /**
   * Records a start, and gives it a higher token. A write to the lock's znode succeeds only while
   * the lock is held, so its zxid lies between the tokens of this holder and the next.
   *
   * @param signal must abort if the lock is lost
   */
  async begin(start: Start, signal: AbortSignal): Promise<Begun> {
    const { client, replica } = this.#app;
    let interrupted: ProgramRecord | undefined;
    const change = (old: ProgramRecord | undefined): ProgramRecord => {
      if (old !== undefined && old.tenure < start.tenure) interrupted = old.end ? undefined : old;
      return afterStart(old, start);
    };
    await retried(() => recordsOf(this.#app).update(RECORD, change, { signal }), signal);
    const write = () => client.setData(this.hold.path, replica.name, { signal });
    return { token: (await retried(write, signal)).mzxid, interrupted };
  }

  /** Resolves with true when it has the lock again, and no other replica has started the program. */
  async reclaim(signal: AbortSignal): Promise<boolean> {
    this.stopWatching();
    let hold = this.hold;
    const attempt = async (): Promise<boolean> => {
      await hold.release({ signal });
      hold = await acquireLock(this.#app, signal);
      const tenure = hold.fencingToken;
      this.#numbers.push(tenure);
      const change = (old?: ProgramRecord) => (this.owns(old) ? { ...old!, tenure } : old);
      const record = await recordsOf(this.#app).update(RECORD, change, { signal });
      hold.signal.throwIfAborted();
      return record?.tenure === tenure && !this.isReplaced;
    };
    const isOurs = await retried(attempt, signal).catch(() => false);
    if (isOurs && !signal.aborted)
      (this.hold = hold).signal.addEventListener('abort', this.#onLost);
    else hold.release().catch(() => undefined);
    return isOurs;
  }
}

async function retried<T>(action: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch {
      await delay(PROCESS_LIMITS.renewMs, undefined, { signal });
    }
  }
}
