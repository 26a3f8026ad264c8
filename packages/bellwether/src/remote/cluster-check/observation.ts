import { setTimeout as sleep } from 'node:timers/promises';
import { prepareNames } from '@bellwether/basics';
import { nameOf, type Server } from '../ask-word.ts';
import { askServer, entriesBehind, leftMs, type ServerAnswer } from '../server-answer.ts';
import type { ServerTls } from '../server-tls.ts';
import {
  type MemberList,
  memberListOf,
  readMemberList,
  withTlsPort,
  withUsualPort,
} from './configuration-text.ts';
import type { ZoneLayout } from './zone-layout.ts';

/** What the servers of a cluster said, asked from here. */
export interface Observation {
  /** Undefined for a server on its own, and where nobody may or can tell. */
  readonly list: MemberList | undefined;
  readonly answers: readonly ServerAnswer[];
}

/** How long to wait for passing trouble: an election, entries that are on their way. */
const SETTLE_MS_MAX = 1_500;
const POLL_MS = 50;

/** This part of the time is for the first answers; the rest is for second questions. */
const FIRST_SHARE = 0.75;

/**
 * Asks the servers, and those that they name as members, all at once.
 *
 * @param timeoutMs of all of it
 */
export async function observe(servers: readonly Server[], timeoutMs: number): Promise<Observation> {
  await prepareNames(servers.map(({ host }) => host));
  const nowMs = performance.now();
  const untilMs = nowMs + timeoutMs;
  const survey = new Survey(nowMs + timeoutMs * FIRST_SHARE, servers[0]?.tls);
  for (const server of servers) survey.ask(server);
  let answers = await survey.answers();
  let list = newestList(answers);
  if (list === undefined) {
    // Apache ZooKeeper tells its members to clients only.
    list = await listForClients(answers, untilMs);
    survey.askMembers(list);
    answers = await survey.answers();
  }
  answers = await settle(answers, list, Math.min(untilMs, performance.now() + SETTLE_MS_MAX));
  answers = await withFreshWitness(answers, untilMs);
  return { list: newestList(answers) ?? list, answers };
}

/** A node that is silent here may be heard by others: what those said before it was asked does not count. */
async function withFreshWitness(
  answers: readonly ServerAnswer[],
  untilMs: number,
): Promise<readonly ServerAnswer[]> {
  const witness = witnessAmong(answers);
  if (witness === undefined || answers.every(({ state }) => state !== 'silent')) return answers;
  const { view } = await askAgain(witness, untilMs);
  return answers.map((answer) => (answer === witness ? { ...witness, view } : answer));
}

/** Asks every server once, and whom an answer names right when it comes. */
class Survey {
  readonly #untilMs: number;
  /** A server that another one names is asked in the same way as that one. */
  readonly #tls: ServerTls | undefined;
  readonly #asked = new Map<string, Promise<ServerAnswer>>();
  /** The member that is expected at each address that was guessed. */
  readonly #guessed = new Map<string, number>();

  constructor(untilMs: number, tls: ServerTls | undefined) {
    this.#untilMs = untilMs;
    this.#tls = tls;
  }

  ask(server: Server): void {
    const name = nameOf(server);
    if (this.#asked.has(name)) return;
    const answer = askServer(server, this.#untilMs);
    this.#asked.set(
      name,
      answer.then((given) => {
        this.askMembers(listIn(given));
        return given;
      }),
    );
  }

  askMembers(list: MemberList | undefined): void {
    const tls = this.#tls;
    for (const { id, clients } of list?.members ?? []) {
      if (clients === undefined || this.#asked.has(nameOf(clients))) continue;
      // The list has no TLS ports: see `withTlsPort`.
      if (tls !== undefined) this.#guessed.set(nameOf(clients), id);
      this.ask(tls === undefined ? clients : { ...clients, tls });
    }
  }

  async answers(): Promise<readonly ServerAnswer[]> {
    for (;;) {
      const { size } = this.#asked;
      const answers = await Promise.all(this.#asked.values());
      if (this.#asked.size === size) return answers.filter((one) => !this.#isMiss(one, answers));
    }
  }

  /** A wrong guess is no problem of the cluster if its member has answered at another address. */
  #isMiss({ server, state }: ServerAnswer, answers: readonly ServerAnswer[]): boolean {
    const id = this.#guessed.get(nameOf(server));
    return state === 'silent' && id !== undefined && answers.some(({ view }) => view?.node === id);
  }
}

/** The members as this server names them, and where they are asked. */
function listIn({ view, server }: ServerAnswer): MemberList | undefined {
  const list = view && memberListOf(view);
  return list && (server.tls === undefined ? list : withTlsPort(list, server, view.node));
}

function newestList(answers: readonly ServerAnswer[]): MemberList | undefined {
  // The leader knows first how far a change has come.
  const leader = leaderAmong(answers);
  const ordered = leader === undefined ? answers : [leader, ...answers];
  const lists = ordered.flatMap((answer) => listIn(answer) ?? []);
  const age = ({ version }: MemberList): number => Number.parseInt(version, 16);
  return lists.sort((a, b) => age(b) - age(a))[0];
}

async function listForClients(
  answers: readonly ServerAnswer[],
  untilMs: number,
): Promise<MemberList | undefined> {
  const serving = answers.filter(({ state, mode }) => state === 'serving' && mode !== 'standalone');
  const [first] = serving;
  if (first === undefined) return undefined;
  // Only Apache ZooKeeper is asked in this way, and a client takes a moment to load.
  const { Client } = await import('@bellwether/client');
  const servers = serving.map(({ server }) => nameOf(server)).join(',');
  const tls = first.server.tls?.options ?? false;
  const client = new Client(servers, { requestTimeoutMs: leftMs(untilMs), tls });
  try {
    const { data } = await client.getConfig();
    const list = readMemberList(Buffer.from(data ?? []).toString());
    return list && withUsualPort(list, first.server.port);
  } catch {
    return undefined;
  } finally {
    await client.close();
  }
}

/**
 * Polls the servers that are behind, stalled, without a leader or in an outdated term, until none is
 * left or the time is over. Answers that straddle a change of leader would contradict each other.
 */
async function settle(
  first: readonly ServerAnswer[],
  list: MemberList | undefined,
  untilMs: number,
): Promise<readonly ServerAnswer[]> {
  let answers = first;
  let leader = leaderAmong(answers);
  while (performance.now() < untilMs && (leader !== undefined || mayElect(answers, list))) {
    const term = Math.max(...answers.filter(({ state }) => state === 'serving').map(termOf));
    const isUnsettled = (answer: ServerAnswer): boolean =>
      answer.state === 'waiting' ||
      (answer.view !== undefined && answer.view.term < term) ||
      (answer.view?.stall ?? null) !== null ||
      (leader !== undefined && behind(leader, answer) > 0);
    if (!answers.some(isUnsettled)) return answers;
    await sleep(POLL_MS);
    answers = await Promise.all(
      answers.map(async (answer) =>
        isUnsettled(answer) ? await askAgain(answer, untilMs) : answer,
      ),
    );
    leader ??= leaderAmong(answers);
  }
  return answers;
}

/** What was said last counts when time runs out. */
async function askAgain(answer: ServerAnswer, untilMs: number): Promise<ServerAnswer> {
  const newer = await askServer(answer.server, untilMs);
  return newer.state === 'silent' ? answer : newer;
}

const termOf = ({ view }: ServerAnswer): number => view?.term ?? 0;

/** The one that leads; of two, the one of the later term: the other does not know yet. */
export function leaderAmong(answers: readonly ServerAnswer[]): ServerAnswer | undefined {
  return answers
    .filter(({ mode }) => mode === 'leader' || mode === 'standalone')
    .sort((a, b) => termOf(b) - termOf(a))[0];
}

/** The node that knows best which nodes are heard: the leader, or a follower where the leader can't be asked. */
export function witnessAmong(answers: readonly ServerAnswer[]): ServerAnswer | undefined {
  const leader = leaderAmong(answers);
  if (leader !== undefined) return leader.view && leader;
  return answers.find(({ state, view }) => state === 'serving' && view !== undefined);
}

/** Where the members are, by the node that knows best; a leader of an older release does not tell. */
export function layoutAmong(answers: readonly ServerAnswer[]): ZoneLayout | undefined {
  const views = answers.flatMap(({ view }) => (view?.layout === undefined ? [] : [view]));
  const [newest] = views.sort((a, b) => b.applied - a.applied);
  return leaderAmong(answers)?.view?.layout ?? newest?.layout;
}

/** Entries of the leader's that a server has yet to apply. */
export function behind(leader: ServerAnswer, { progress }: ServerAnswer): number {
  if (leader.progress === undefined || progress === undefined) return 0;
  return entriesBehind(leader.progress, progress);
}

/** Whether those who answer are a majority, so that a leader may come. */
function mayElect(answers: readonly ServerAnswer[], list: MemberList | undefined): boolean {
  const voters = list?.members.filter(({ votes }) => votes).length ?? answers.length;
  return answers.filter(({ state }) => state !== 'silent').length > voters / 2;
}
