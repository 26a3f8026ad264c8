/*
 * Replicas read each other's clocks through these znodes:
 *
 *     clocks                a write to it is a question, identified by its zxid
 *     clocks/<replica id>   ephemeral: {"question": 7, "wallMs": ..., "agreedMs": ...}
 *
 * An answer was taken between the question and its own arrival. So a delay makes a reading less
 * precise, but never wrong.
 */
import { isClientError } from '@bellwether/client';
import { pause, retry } from '@bellwether/client/internal';
import { NodeCache, PersistentEphemeral } from '@bellwether/client/recipes';
import { decodeRecord, encodeName } from '../app-znodes.ts';
import type { AppContext, ReplicaIdentity } from '../context.ts';
import { CLOCK_ANSWER_MS_MAX } from '../limits.ts';
import type { Reading } from './vote.ts';

/** A replica's own clock, and the application's time if it knows that. In ms since 1970. */
export interface Times {
  readonly wallMs: number;
  readonly agreedMs: number | undefined;
}

/** The result of one question. Offsets are from this replica's monotonic clock. */
export interface Survey {
  /** The clock that stamps znodes. */
  readonly logOffsetMs: number;
  /** By replica id. A replica that is slow, or whose release does not answer, is missing. */
  readonly answers: ReadonlyMap<string, Reading & { readonly agreedOffsetMs: number | undefined }>;
}

/** Asks other replicas for their time, and answers their questions. */
export class ClockExchange {
  readonly #context: AppContext;
  readonly #path: string;
  /** A script only asks. */
  readonly #own: PersistentEphemeral | undefined;

  constructor(context: AppContext) {
    this.#context = context;
    this.#path = `${context.root}/clocks`;
    if (context.replica.isScript) return;
    this.#own = new PersistentEphemeral(context.client, this.#pathOf(context.replica));
    // Not awaited: the end of the session deletes the znode too.
    context.onClose(() => void this.#own?.close().catch(() => undefined));
  }

  /** Resolves when other replicas wait for this one's answers. */
  get ready(): Promise<void> {
    return this.#own?.ready ?? Promise.resolve();
  }

  /** Answers questions until the context closes, except while `read` returns undefined. */
  async answer(read: () => Times | undefined): Promise<void> {
    if (this.#own === undefined) return;
    const questions = new NodeCache(this.#context.client, this.#path);
    this.#context.onClose(() => questions.close());
    for await (const znode of questions.changes()) {
      const times = read();
      if (!znode || times === undefined) continue;
      await this.#own.setData(JSON.stringify({ question: znode.stat.mzxid, ...times }));
    }
  }

  /** @param expectedMs of the offsets that a reading allows, the closest to this one is taken */
  async ask(
    replicas: readonly ReplicaIdentity[],
    expectedMs: number,
    signal: AbortSignal,
  ): Promise<Survey> {
    const { client } = this.#context;
    const askedMs = client.runtime.nowMs();
    const offsetOf = (timeMs: number): number =>
      Math.min(Math.max(expectedMs, timeMs - client.runtime.nowMs()), timeMs - askedMs);
    const { mzxid, mtime } = await retry(client, () => this.#writeQuestion(), signal);
    const logOffsetMs = offsetOf(mtime);
    const answers = new Map<string, Reading & { agreedOffsetMs: number | undefined }>();
    const caches = replicas.map((replica) => new NodeCache(client, this.#pathOf(replica)));
    const waits = replicas.map(async ({ id, name }, i) => {
      const times = await answerTo(mzxid, caches[i]!);
      if (times === undefined) return;
      const agreedOffsetMs = times.agreedMs === undefined ? undefined : offsetOf(times.agreedMs);
      answers.set(id, { name, offsetMs: offsetOf(times.wallMs), agreedOffsetMs });
    });
    const answered = new AbortController();
    void Promise.allSettled(waits).then(() => answered.abort());
    await pause(client, answered.signal, CLOCK_ANSWER_MS_MAX);
    for (const cache of caches) cache.close();
    return { logOffsetMs, answers };
  }

  async #writeQuestion(): Promise<{ readonly mzxid: number; readonly mtime: number }> {
    const { client } = this.#context;
    try {
      return await client.setData(this.#path, '');
    } catch (error) {
      if (!isClientError(error, 'noNode')) throw error;
      await client.ensurePath(this.#path);
      return client.setData(this.#path, '');
    }
  }

  #pathOf({ id }: ReplicaIdentity): string {
    return `${this.#path}/${encodeName(id)}`;
  }
}

async function answerTo(zxid: number, cache: NodeCache): Promise<Times | undefined> {
  for await (const znode of cache.changes()) {
    if (!znode) break;
    const record = decodeRecord<Times & { question: number }>(znode.data);
    const { question = 0, wallMs, agreedMs } = record ?? {};
    if (question >= zxid && typeof wallMs === 'number') return { wallMs, agreedMs };
  }
  return undefined;
}
