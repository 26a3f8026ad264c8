import { realTime } from '@bellwether/basics';
import { isClusterError, StateDamaged } from '@bellwether/cluster';
import { UPKEEP_LIMITS } from './limits.ts';
import { withThread, type ThreadConnection } from './sql-thread.ts';
import { checkStructure, wrongIndexesOf } from './integrity.ts';

/** Checks all pages and indexes of an open database, on another thread while writes go on. */
export class Verifier {
  readonly #path: string;
  readonly #closing = new AbortController();
  #running: Promise<void> | undefined;
  /** A peer repeats its request for a copy several times a second. */
  #damage: { readonly error: Error; readonly untilMs: number } | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** @throws StateDamaged; system errors */
  async verify(): Promise<void> {
    if (this.#damage && realTime.nowMs() < this.#damage.untilMs) throw this.#damage.error;
    await (this.#running ??= this.#run().finally(() => (this.#running = undefined)));
  }

  /** Waits for the current statement: closing the files would drop the locks of its connection. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled([this.#running]);
  }

  async #run(): Promise<void> {
    const beganMs = realTime.nowMs();
    try {
      await withThread(this.#path, 'read', checkAll, this.#closing.signal);
    } catch (error) {
      const gapMs = (realTime.nowMs() - beganMs) / UPKEEP_LIMITS.verifyingShare;
      const untilMs = realTime.nowMs() + Math.max(UPKEEP_LIMITS.damageKeptMsMin, gapMs);
      if (isClusterError(error, 'STATE_DAMAGED')) this.#damage = { error, untilMs };
      throw error;
    }
  }
}

async function checkAll(connection: ThreadConnection): Promise<void> {
  await connection.exec('BEGIN');
  await checkStructure(connection);
  const { value } = await wrongIndexesOf(connection).next();
  if (value !== undefined) throw new StateDamaged(`integrity_check reports: ${value.finding}`);
}
