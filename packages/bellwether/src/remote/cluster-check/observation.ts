import { setTimeout as sleep } from 'node:timers/promises';
import { nameOf, type Server } from '../ask-word.ts';
import type { RelayedReport } from '../reports/node-view.ts';
import { askServer, entriesBehind, leftMs, type ServerAnswer } from '../server-answer.ts';
import { type MemberList, readMemberList, withUsualPort } from './configuration-text.ts';
import { type AppliedIndexes, appliedIndexes, hasUnsettledGroup } from './group-progress.ts';
import { relayedReports, withHiddenViews } from './relayed-reports.ts';
import { sameHostAmong, withIds } from './same-host.ts';
import { type IsEnough, listIn, Survey } from './survey.ts';
import type { ZoneLayout } from './zone-layout.ts';

/** The answers of a cluster's servers, as seen from this machine. */
export interface Observation {
  /** Undefined for a standalone server, or if no server reports it. */
  readonly list: MemberList | undefined;
  readonly answers: readonly ServerAnswer[];
  /** The reports of the nodes that could be asked only through a peer. */
  readonly relayed?: readonly RelayedReport[];
  /** How far each named group was in the first answers. A replica below that index lags. */
  readonly groupTargets?: AppliedIndexes;
  /** The servers that were not asked, because their names were still being looked up. */
  readonly unresolved?: readonly Server[];
}

/** How long to wait for transient states, such as an election or entries in flight. */
const SETTLE_MS_MAX = 1_500;
const POLL_MS = 50;
/** Answers grow with the number of groups, so they are requested less often. */
const POLL_MS_PER_GROUP = 0.25;

/** Longer than a node waits for the reports of its peers. */
const RELAY_MS = 1_000;

/** The share of the timeout for the first round of queries; the rest is for follow-ups. */
const FIRST_SHARE = 0.75;

/**
 * Queries the servers, and the members that they list, in parallel.
 *
 * @param timeoutMs overall timeout; name lookups do not count
 * @param isEnough whether the caller can do without the servers whose lookups outlast the timeout
 */
export async function observe(
  servers: readonly Server[],
  timeoutMs: number,
  isEnough: IsEnough = () => false,
): Promise<Observation> {
  const survey = new Survey(timeoutMs * FIRST_SHARE, servers[0]?.tls, isEnough);
  const endMs = (): number => survey.untilMs + timeoutMs * (1 - FIRST_SHARE);
  for (const server of servers) survey.ask(server);
  let answers = await survey.answers();
  let list = newestList(answers);
  if (list === undefined) {
    // Apache ZooKeeper lists its members only to clients.
    list = await listForClients(answers, endMs());
    survey.askMembers(list);
    answers = await survey.answers();
  }
  let untilMs = endMs();
  // A frozen node uses up the first round, and then keeps the relaying node waiting too.
  const relayedAtMs = performance.now();
  let relayed = await relayedReports(answers, Math.max(untilMs, relayedAtMs + RELAY_MS));
  untilMs += Math.min(performance.now() - relayedAtMs, RELAY_MS);
  const groupTargets = appliedIndexes([...answers, ...relayed]);
  const settledMs = Math.min(untilMs, performance.now() + SETTLE_MS_MAX);
  [answers, relayed] = await Promise.all([
    settle(answers, list, groupTargets, settledMs),
    settleRelayed(relayed, answers, groupTargets, settledMs),
  ]);
  answers = await withFreshInformant(answers, untilMs);
  list = newestList(answers) ?? list;
  const given = new Set(servers.map(nameOf));
  answers = withHiddenViews(await withIds(answers, list), relayed).map((answer) => {
    return given.has(nameOf(answer.server)) ? { ...answer, isGiven: true } : answer;
  });
  return { list, answers, relayed, groupTargets, unresolved: survey.unresolved };
}

/** A serving member reports on all the others, and relays their own reports. */
export const coversMembers: IsEnough = (answers) =>
  Boolean(informantAmong(answers)?.view?.configuration);

type Ask = (server: Server, untilMs: number) => Promise<ServerAnswer>;

/** Queries exactly these servers, by other means than their client ports. */
export async function observeWith(
  servers: readonly Server[],
  ask: Ask,
  timeoutMs: number,
): Promise<Observation> {
  const untilMs = performance.now() + Math.min(timeoutMs, SETTLE_MS_MAX);
  const first = await Promise.all(servers.map((server) => ask(server, untilMs)));
  const groupTargets = appliedIndexes(first);
  const answers = await settle(first, newestList(first), groupTargets, untilMs, ask);
  return { list: newestList(answers), answers, groupTargets };
}

/**
 * Peers may still hear from a node that is silent here. Refetches their view, since the earlier one
 * is stale.
 */
async function withFreshInformant(
  answers: readonly ServerAnswer[],
  untilMs: number,
): Promise<readonly ServerAnswer[]> {
  const informant = informantAmong(answers);
  if (informant === undefined || answers.every(({ state }) => state !== 'silent')) return answers;
  const { view } = await askAgain(informant, untilMs);
  return answers.map((answer) => (answer === informant ? { ...informant, view } : answer));
}

function newestList(answers: readonly ServerAnswer[]): MemberList | undefined {
  // The leader is the first to know the progress of a membership change.
  const leader = leaderAmong(answers);
  const ordered = leader === undefined ? answers : [leader, ...answers];
  // A node that waits to be added knows only its own configuration.
  const lists = ordered
    .filter(({ view }) => view?.howToAdd === undefined)
    .flatMap((answer) => listIn(answer) ?? []);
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
  // Loaded lazily: only Apache ZooKeeper needs a client.
  const { Client } = await import('@bellwether/client');
  const servers = serving.map(({ server }) => nameOf(server)).join(',');
  const tls = first.server.tls?.options ?? false;
  const client = new Client(servers, { requestTimeoutMs: leftMs(untilMs), tls });
  try {
    const { data } = await client.getConfig();
    const list = readMemberList(Buffer.from(data ?? []).toString());
    if (list === undefined) return undefined;
    // Under several names of one machine, one server would answer for all its members.
    const isSameHost = await sameHostAmong(list.members.map(({ host }) => host));
    return withUsualPort(list, first.server.port, isSameHost);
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
  groupTargets: AppliedIndexes,
  untilMs: number,
  ask: Ask = askServer,
): Promise<readonly ServerAnswer[]> {
  let answers = first;
  let leader = leaderAmong(answers);
  while (performance.now() < untilMs && (leader !== undefined || mayElect(answers, list))) {
    const term = Math.max(...answers.filter(({ state }) => state === 'serving').map(termOf));
    const isUnsettled = (answer: ServerAnswer): boolean =>
      answer.state === 'waiting' ||
      (answer.view !== undefined && answer.view.term < term) ||
      (answer.view?.stall ?? null) !== null ||
      (leader !== undefined && behind(leader, answer) > 0) ||
      hasUnsettledGroup(answer, groupTargets);
    if (!answers.some(isUnsettled)) break;
    await pause(groupTargets, untilMs);
    answers = await Promise.all(
      answers.map(async (answer) =>
        isUnsettled(answer) ? await askAgain(answer, untilMs, ask) : answer,
      ),
    );
    // Keep the first leader's position: under load, its followers never reach the latest one.
    leader ??= leaderAmong(answers);
  }
  return withPositionOf(leader, answers);
}

/** Like `settle`. A peer's previous report is kept if it does not answer again in time. */
async function settleRelayed(
  first: readonly RelayedReport[],
  answers: readonly ServerAnswer[],
  groupTargets: AppliedIndexes,
  untilMs: number,
): Promise<readonly RelayedReport[]> {
  let relayed = first;
  const isUnsettled = (peer: RelayedReport): boolean =>
    peer.groups === undefined ||
    peer.view?.mode === null ||
    (peer.view?.stall ?? null) !== null ||
    hasUnsettledGroup(peer, groupTargets);
  while (performance.now() < untilMs && relayed.some(isUnsettled)) {
    await pause(groupTargets, untilMs);
    const newer = await relayedReports(answers, untilMs);
    relayed = relayed.map((peer) => newer.find(({ node }) => node === peer.node) ?? peer);
  }
  return relayed;
}

const pause = (groups: AppliedIndexes, untilMs: number): Promise<void> =>
  sleep(Math.min(POLL_MS + POLL_MS_PER_GROUP * groups.size, leftMs(untilMs)));

/** The leader may have been asked again because of a group, and has advanced since. */
function withPositionOf(
  leader: ServerAnswer | undefined,
  answers: readonly ServerAnswer[],
): readonly ServerAnswer[] {
  return answers.map((answer) =>
    answer.server === leader?.server ? { ...answer, progress: leader.progress } : answer,
  );
}

/** Keeps the previous answer if the new query fails or times out. */
async function askAgain(
  answer: ServerAnswer,
  untilMs: number,
  ask: Ask = askServer,
): Promise<ServerAnswer> {
  const newer = await ask(answer.server, untilMs);
  const isDetailed = ({ view, starting }: ServerAnswer): boolean =>
    (view ?? starting) !== undefined;
  const isCutShort = isDetailed(answer) && !isDetailed(newer);
  return newer.state === 'silent' || isCutShort ? answer : newer;
}

const rankOf = ({ mode }: ServerAnswer): number => Number(mode === 'leader');

const termOf = ({ view }: ServerAnswer): number => view?.term ?? 0;

/**
 * The leader. If two nodes claim to be, the one with the higher term: the other is stale. A
 * standalone server beside the leader of a majority has strayed from that cluster.
 */
export function leaderAmong(answers: readonly ServerAnswer[]): ServerAnswer | undefined {
  return answers
    .filter(({ mode }) => mode === 'leader' || mode === 'standalone')
    .sort((a, b) => rankOf(b) - rankOf(a) || termOf(b) - termOf(a))[0];
}

/** The best source on peer connectivity: the leader, or a follower if the leader is unreachable. */
export function informantAmong(answers: readonly ServerAnswer[]): ServerAnswer | undefined {
  const leader = leaderAmong(answers);
  if (leader !== undefined) return leader.view && leader;
  return answers.find(({ state, view }) => state === 'serving' && view !== undefined);
}

/**
 * The zone layout from the leader or, if its release does not report one, from the most current
 * node.
 */
export function layoutAmong(answers: readonly ServerAnswer[]): ZoneLayout | undefined {
  const views = answers.flatMap(({ view }) => (view?.layout === undefined ? [] : [view]));
  const [newest] = views.sort((a, b) => b.applied - a.applied);
  return leaderAmong(answers)?.view?.layout ?? newest?.layout;
}

/** The number of entries by which a server lags the leader. */
export function behind(leader: ServerAnswer, { progress }: ServerAnswer): number {
  if (leader.progress === undefined || progress === undefined) return 0;
  return entriesBehind(leader.progress, progress);
}

/** True if the reachable servers are a majority, or one of them may take over. */
function mayElect(answers: readonly ServerAnswer[], list: MemberList | undefined): boolean {
  const reports = answers.flatMap(({ view }) => (view?.voters.length === 2 && view.witness) || []);
  if (reports.some(({ problem, refusal }) => (problem ?? refusal) === undefined)) return true;
  const voters = list?.members.filter(({ votes }) => votes).length ?? answers.length;
  return answers.filter(({ state }) => state !== 'silent').length > voters / 2;
}
