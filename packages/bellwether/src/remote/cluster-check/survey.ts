import { setTimeout as sleep } from 'node:timers/promises';
import { names } from '@bellwether/basics';
import { nameOf, type Server } from '../ask-word.ts';
import { noAnswerBecause } from '../no-answer.ts';
import { askServer, leftMs, type ServerAnswer, silentAnswer } from '../server-answer.ts';
import type { ServerTls } from '../server-tls.ts';
import { type MemberList, memberListOf, withPlainPort, withTlsPort } from './configuration-text.ts';

export type IsEnough = (answers: readonly ServerAnswer[]) => boolean;

interface Query {
  readonly server: Server;
  phase: 'lookup' | 'question' | 'answered' | 'abandoned';
  answer?: ServerAnswer;
}

/**
 * Queries each server once, and each listed member as soon as an answer names it. A slow lookup
 * says nothing about a server, so it is either awaited or abandoned, and never counts as silence.
 */
export class Survey {
  #untilMs: number;
  /** Discovered members are queried with the same TLS settings. */
  readonly #tls: ServerTls | undefined;
  readonly #isEnough: IsEnough;
  readonly #queries = new Map<string, Query>();
  /** The member that is expected at each address that was guessed. */
  readonly #guessed = new Map<string, number>();
  #onProgress = (): void => undefined;

  constructor(timeoutMs: number, tls: ServerTls | undefined, isEnough: IsEnough) {
    this.#untilMs = performance.now() + timeoutMs;
    this.#tls = tls;
    this.#isEnough = isEnough;
  }

  /** The deadline, which each finished lookup postpones by the time that it took. */
  get untilMs(): number {
    return this.#untilMs;
  }

  get unresolved(): readonly Server[] {
    return this.#inPhase('abandoned').map(({ server }) => server);
  }

  ask(server: Server): void {
    if (this.#queries.has(nameOf(server))) return;
    const query: Query = { server, phase: 'lookup' };
    this.#queries.set(nameOf(server), query);
    void this.#run(query);
  }

  askMembers(list: MemberList | undefined): void {
    const tls = this.#tls;
    for (const { id, clients } of list?.members ?? []) {
      if (clients === undefined || this.#queries.has(nameOf(clients))) continue;
      // The list has only one of a member's ports: see `listIn`.
      this.#guessed.set(nameOf(clients), id);
      this.ask(tls === undefined ? clients : { ...clients, tls });
    }
  }

  async answers(): Promise<readonly ServerAnswer[]> {
    for (;;) {
      const answers = [...this.#queries.values()].flatMap(({ answer }) => answer ?? []);
      const lookups = this.#inPhase('lookup');
      const isAsking = this.#inPhase('question').length > 0;
      if (!isAsking && lookups.length === 0) {
        return answers.filter((one) => !this.#isMiss(one, answers));
      }
      if (isAsking || !this.#isEnough(answers)) await this.#progress();
      else if (!(await this.#progressesInTime())) for (const it of lookups) it.phase = 'abandoned';
    }
  }

  async #run(query: Query): Promise<void> {
    const { server } = query;
    const timeoutMs = leftMs(this.#untilMs);
    const failure = await names.find(server.host).then(() => undefined, noAnswerBecause);
    if (query.phase === 'abandoned') return;
    this.#untilMs = Math.max(this.#untilMs, performance.now() + timeoutMs);
    query.phase = 'question';
    this.#onProgress();
    query.answer = failure
      ? { ...silentAnswer(server), failure }
      : await askServer(server, this.#untilMs);
    query.phase = 'answered';
    this.askMembers(listIn(query.answer));
    this.#onProgress();
  }

  #inPhase(phase: Query['phase']): readonly Query[] {
    return [...this.#queries.values()].filter((query) => query.phase === phase);
  }

  #progress(): Promise<true> {
    return new Promise((resolve) => (this.#onProgress = () => resolve(true)));
  }

  async #progressesInTime(): Promise<boolean> {
    const over = new AbortController();
    const late = sleep(leftMs(this.#untilMs), false, { signal: over.signal });
    return await Promise.race([this.#progress(), late]).finally(() => over.abort());
  }

  /** A wrongly guessed address is not a problem if its member answered at another one. */
  #isMiss({ server, state }: ServerAnswer, answers: readonly ServerAnswer[]): boolean {
    const id = this.#guessed.get(nameOf(server));
    return state === 'silent' && id !== undefined && answers.some(({ view }) => view?.node === id);
  }
}

/** This server's member list, with the addresses to query. */
export function listIn({ view, server }: ServerAnswer): MemberList | undefined {
  const list = view && memberListOf(view);
  if (view === undefined || list === undefined) return undefined;
  return server.tls ? withTlsPort(list, server, view.node) : withPlainPort(list, server, view);
}
