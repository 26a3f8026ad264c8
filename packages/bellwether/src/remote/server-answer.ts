import { prepareNames } from '@bellwether/basics';
import { askWord, type Server } from './ask-word.ts';
import { NoAnswer } from './no-answer.ts';
import type { NodeView } from './reports/node-view.ts';

/** How far a server has applied the log: ZooKeeper begins to count anew in each epoch. */
export interface Progress {
  readonly epoch: number;
  readonly entries: number;
}

/** What one server said when it was asked. */
export interface ServerAnswer {
  readonly server: Server;
  /** waiting: it answers, and no leader serves it. silent: it does not answer. */
  readonly state: 'serving' | 'waiting' | 'silent';
  /** Why it is silent. */
  readonly failure: NoAnswer | undefined;
  /** leader, follower, observer, standalone, read-only. */
  readonly mode: string | undefined;
  readonly progress: Progress | undefined;
  /** Its number, as its members call it. */
  readonly id: number | undefined;
  /** Since when it leads, ms since 1970. */
  readonly leadingSinceMs: number | undefined;
  /** Only nodes of Bellwether have one, and only some may tell it. */
  readonly view: NodeView | undefined;
  /** What a node that has not finished starting says of itself. */
  readonly starting?: string | undefined;
  /** The version of its software, as the server reports it. */
  readonly version?: string | undefined;
  /** How long the first answer took, in ms. */
  readonly answerMs?: number | undefined;
}

/**
 * Asks a server how it is, and a node of Bellwether how it sees the cluster. Never rejects.
 *
 * @param timeUntilMs as `performance.now()` counts: when it is given up; how long it takes to look its
 *   name up does not count
 */
export async function askServer(server: Server, timeUntilMs: number): Promise<ServerAnswer> {
  const beginMs = performance.now();
  await prepareNames([server.host]);
  const untilMs = timeUntilMs + performance.now() - beginMs;
  try {
    const askedMs = performance.now();
    const summary = await askWord(server, 'srvr', leftMs(untilMs));
    const answerMs = performance.now() - askedMs;
    if (isAnotherMake(summary)) {
      return { ...answerIn(server, summary), ...(await zooKeeperFacts(server, untilMs)), answerMs };
    }
    const { view, starting } = await viewOf(server, untilMs);
    const id = view?.node ?? (await idWithoutView(server, summary, untilMs));
    return { ...answerIn(server, summary, view), id, starting, answerMs };
  } catch (error) {
    const failure = error instanceof NoAnswer ? error : new NoAnswer(String(error), 'what is it?');
    return { ...nothing(server), state: 'silent', failure };
  }
}

/** For how long somebody may still be asked. */
export function leftMs(untilMs: number): number {
  return Math.max(1, untilMs - performance.now());
}

function answerIn(server: Server, summary: string, view?: NodeView): ServerAnswer {
  if (/not in the whitelist/.test(summary) && view === undefined) {
    const failure = new NoAnswer('it may not tell how it is', 'allow srvr with fourLetterWords');
    return { ...nothing(server), failure };
  }
  // The view is asked for later than the summary, and the node's role may have changed in between.
  const mode = view === undefined ? /^Mode: (\S+)/m.exec(summary)?.[1] : (view.mode ?? undefined);
  const isServing = mode !== undefined && mode !== 'read-only' && mode !== 'null';
  const state = isServing ? 'serving' : 'waiting';
  return {
    server,
    state,
    failure: undefined,
    mode,
    progress: progressIn(summary, view),
    view,
    id: view?.node,
    leadingSinceMs: view?.leadingSinceMs ?? undefined,
    version: /^Zookeeper version: (?:.*-bellwether-)?([\w.]+)/m.exec(summary)?.[1],
  };
}

function nothing(server: Server): ServerAnswer {
  const unknown = { mode: undefined, progress: undefined, view: undefined, id: undefined };
  return { server, state: 'silent', failure: undefined, ...unknown, leadingSinceMs: undefined };
}

/** Apache ZooKeeper would take a word that it does not know for a broken frame, and log it. */
export function isAnotherMake(summary: string): boolean {
  return /^Zookeeper version: (?!.*bellwether)/m.test(summary);
}

/** What Apache ZooKeeper tells where its whitelist allows it. */
async function zooKeeperFacts(
  server: Server,
  untilMs: number,
): Promise<Pick<ServerAnswer, 'id' | 'leadingSinceMs'>> {
  const numberIn = async (word: string, line: RegExp): Promise<number | undefined> => {
    const text = await askWord(server, word, leftMs(untilMs)).catch(() => '');
    const digits = line.exec(text)?.[1];
    return digits === undefined ? undefined : Number(digits);
  };
  const [id, leadingMs] = await Promise.all([
    numberIn('conf', /^serverId=(\d+)/m),
    numberIn('mntr', /^zk_leader_uptime\s+(\d+)/m),
  ]);
  return { id, leadingSinceMs: leadingMs === undefined ? undefined : Date.now() - leadingMs };
}

/** There is no view where the word is not allowed or not known, or while the node opens its data. */
async function viewOf(
  server: Server,
  untilMs: number,
): Promise<Pick<ServerAnswer, 'view' | 'starting'>> {
  try {
    const text = await askWord(server, 'view', leftMs(untilMs));
    if (!text.startsWith('{')) {
      return { view: undefined, starting: /^Starting: (.*)/.exec(text)?.[1] };
    }
    const view = JSON.parse(text) as NodeView;
    return { view, starting: view.waitsFor && `it is waiting: ${view.waitsFor}` };
  } catch {
    return { view: undefined };
  }
}

/** The first release has no `view`, and tells its id with its failovers. */
async function idWithoutView(
  server: Server,
  summary: string,
  untilMs: number,
): Promise<number | undefined> {
  if (!summary.includes('bellwether')) return undefined;
  const text = await askWord(server, 'fovr', leftMs(untilMs)).catch(() => '');
  const digits = /^\{\s*"node":\s*(\d+)/.exec(text)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

const COUNTER_DIGITS = 8;

function progressIn(summary: string, view: NodeView | undefined): Progress | undefined {
  // Bellwether's counts on for ever.
  if (view !== undefined) return { epoch: 0, entries: view.zxid ?? view.applied };
  const zxid = /^Zxid: 0x([0-9a-f]+)/m.exec(summary)?.[1];
  if (zxid === undefined) return undefined;
  if (!isAnotherMake(summary)) return { epoch: 0, entries: Number.parseInt(zxid, 16) };
  const digits = zxid.padStart(COUNTER_DIGITS + 1, '0');
  const at = digits.length - COUNTER_DIGITS;
  return {
    epoch: Number.parseInt(digits.slice(0, at), 16),
    entries: Number.parseInt(digits.slice(at), 16),
  };
}

/** How many entries of the leader's a server has yet to apply, at least. */
export function entriesBehind(leader: Progress, follower: Progress): number {
  if (follower.epoch > leader.epoch) return 0;
  const applied = follower.epoch === leader.epoch ? follower.entries : 0;
  return Math.max(0, leader.entries - applied);
}
