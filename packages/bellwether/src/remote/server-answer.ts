import { names } from '@bellwether/basics';
import { askWord, type Server } from './ask-word.ts';
import { NoAnswer, noAnswerBecause } from './no-answer.ts';
import { startingCodeOf, viewWithCodes } from './older-reports.ts';
import type { GroupReport } from './reports/group-report.ts';
import type { FullView, NodeView, StartingCode } from './reports/node-view.ts';

/** A server's applied position. ZooKeeper restarts its counter in each epoch. */
export interface Progress {
  readonly epoch: number;
  readonly entries: number;
}

/** The result of querying one server. */
export interface ServerAnswer {
  readonly server: Server;
  /** waiting: it answers, but has no leader. silent: it does not answer. */
  readonly state: 'serving' | 'waiting' | 'silent';
  /** The reason why it is silent. */
  readonly failure: NoAnswer | undefined;
  /** leader, follower, observer, standalone, read-only. */
  readonly mode: string | undefined;
  readonly progress: Progress | undefined;
  /** Its server id. */
  readonly id: number | undefined;
  /** When it became leader, in ms since the epoch. */
  readonly leadingSinceMs: number | undefined;
  /** Available from Bellwether nodes that whitelist `view`, or that can be asked privately. */
  readonly view: NodeView | undefined;
  /** The named groups. Only the default group's port reports them, and not in older releases. */
  readonly groups?: readonly GroupReport[] | undefined;
  /** The status message of a node that is still starting. */
  readonly starting?: string | undefined;
  readonly startingCode?: StartingCode | undefined;
  /** It is a Bellwether node whose whitelist lacks `view`. */
  readonly hidesView?: true;
  /** The caller has named this address, and so expects to reach it. */
  readonly isGiven?: true;
  /** The version of its software, as the server reports it. */
  readonly version?: string | undefined;
  /** How long the first answer took, in ms. */
  readonly answerMs?: number | undefined;
}

/**
 * Queries a server's status, and a Bellwether node's view of the cluster. Never rejects.
 *
 * @param timeUntilMs deadline on the `performance.now()` clock, extended by the name lookup
 */
export async function askServer(server: Server, timeUntilMs: number): Promise<ServerAnswer> {
  const beginMs = performance.now();
  const unresolved = await names.find(server.host).then(() => undefined, noAnswerBecause);
  if (unresolved) return { ...silentAnswer(server), failure: unresolved };
  const untilMs = timeUntilMs + performance.now() - beginMs;
  try {
    const askedMs = performance.now();
    const summary = await askWord(server, 'srvr', leftMs(untilMs));
    const answerMs = performance.now() - askedMs;
    if (isApacheZooKeeper(summary)) {
      return { ...answerIn(server, summary), ...(await zooKeeperFacts(server, untilMs)), answerMs };
    }
    const { view, ...details } = await viewOf(server, untilMs);
    const id = view?.node ?? (await idWithoutView(server, summary, untilMs));
    return { ...answerIn(server, summary, view), id, ...details, answerMs };
  } catch (error) {
    const failure =
      error instanceof NoAnswer
        ? error
        : new NoAnswer('failed', String(error), 'check that this is a client port');
    return { ...silentAnswer(server), state: 'silent', failure };
  }
}

/** ZooKeeper's wording. */
const NOT_WHITELISTED = /not in the whitelist/;

/** The time left until a deadline; at least 1 ms. */
export function leftMs(untilMs: number): number {
  return Math.max(1, untilMs - performance.now());
}

function answerIn(server: Server, summary: string, view?: NodeView): ServerAnswer {
  if (NOT_WHITELISTED.test(summary) && view === undefined) {
    const failure = new NoAnswer(
      'notAllowed',
      'srvr is not whitelisted',
      'enable it in fourLetterWords',
    );
    return { ...silentAnswer(server), failure };
  }
  // The view is fetched after the summary, and the node's role may have changed in between.
  const mode = view === undefined ? /^Mode: (\S+)/m.exec(summary)?.[1] : (view.mode ?? undefined);
  const isServing = mode !== undefined && mode !== 'read-only' && mode !== 'null';
  const state = isServing ? 'serving' : 'waiting';
  return {
    server,
    state,
    failure: undefined,
    mode,
    progress: progressIn(summary, view),
    view: view && viewWithCodes(view),
    id: view?.node,
    leadingSinceMs: view?.leadingSinceMs ?? undefined,
    version: /^Zookeeper version: (?:.*-bellwether-)?([\w.]+)/m.exec(summary)?.[1],
  };
}

/** The answer of a node that has sent only its view. */
export function answerFromView(server: Server, view: NodeView): ServerAnswer {
  return answerIn(server, '', view);
}

export function silentAnswer(server: Server): ServerAnswer {
  const unknown = { mode: undefined, progress: undefined, view: undefined, id: undefined };
  return { server, state: 'silent', failure: undefined, ...unknown, leadingSinceMs: undefined };
}

/** Detects Apache ZooKeeper, which would log an unknown word as a broken frame. */
export function isApacheZooKeeper(summary: string): boolean {
  return /^Zookeeper version: (?!.*bellwether)/m.test(summary);
}

/** The extra facts that Apache ZooKeeper reports if its whitelist allows it. */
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

type Details = Pick<ServerAnswer, 'view' | 'groups' | 'starting' | 'startingCode' | 'hidesView'>;

/** There is no view if the word is disabled or unknown, or while the node opens its data. */
async function viewOf(server: Server, untilMs: number): Promise<Details> {
  try {
    const text = await askWord(server, 'view', leftMs(untilMs));
    if (NOT_WHITELISTED.test(text))
      return { ...(await hiddenView(server, untilMs)), hidesView: true };
    if (!text.startsWith('{')) {
      const [, starting, code] = /^Starting: (.*)(?:\nCode: (\w+))?/.exec(text) ?? [];
      if (starting === undefined) return { view: undefined };
      const startingCode = (code as StartingCode | undefined) ?? startingCodeOf(starting);
      return { view: undefined, starting, startingCode };
    }
    return detailsIn(text);
  } catch {
    return { view: undefined };
  }
}

async function hiddenView({ askPrivately }: Server, untilMs: number): Promise<Details> {
  const details = await askPrivately?.('view', leftMs(untilMs))
    .then(detailsIn)
    .catch(() => undefined);
  return details ?? { view: undefined };
}

function detailsIn(text: string): Details {
  const { groups, ...view } = JSON.parse(text) as FullView;
  if (view.waitsFor === undefined) return { view, groups };
  const starting = `the node is waiting: ${view.waitsFor}`;
  return { view, groups, starting, startingCode: 'discovering' };
}

/** The first release has no `view`, but reports its id with its failovers. */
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
  // Bellwether's zxids have no epoch.
  if (view !== undefined) return { epoch: 0, entries: view.zxid ?? view.applied };
  const zxid = /^Zxid: 0x([0-9a-f]+)/m.exec(summary)?.[1];
  if (zxid === undefined) return undefined;
  if (!isApacheZooKeeper(summary)) return { epoch: 0, entries: Number.parseInt(zxid, 16) };
  const digits = zxid.padStart(COUNTER_DIGITS + 1, '0');
  const at = digits.length - COUNTER_DIGITS;
  return {
    epoch: Number.parseInt(digits.slice(0, at), 16),
    entries: Number.parseInt(digits.slice(at), 16),
  };
}

/** A lower bound on the entries that a follower has yet to apply. */
export function entriesBehind(leader: Progress, follower: Progress): number {
  if (follower.epoch > leader.epoch) return 0;
  const applied = follower.epoch === leader.epoch ? follower.entries : 0;
  return Math.max(0, leader.entries - applied);
}
