import { completeCommands } from '../../common/printed-commands.ts';
import { nameOf, type Server } from '../ask-word.ts';
import { leftMs, type ServerAnswer } from '../server-answer.ts';
import { type BadLink, badLinks } from './bad-links.ts';
import { foreignNodes } from './data-problems.ts';
import { diskNotes } from './disk-notes.ts';
import { expiryNotes } from './expiries.ts';
import { type FoundNode, foundNodes, strayNodes, withReport } from './found-nodes.ts';
import { type GroupHealth, groupsHealth } from './group-health.ts';
import { lacksCopies } from './group-problems.ts';
import { type Link, plaintextLinks } from './plaintext-links.ts';
import { type ExaminedNode, isServingNode, nodeHealth, type NodeHealth } from './node-health.ts';
import {
  coversMembers,
  layoutAmong,
  leaderAmong,
  type Observation,
  observe,
  informantAmong,
} from './observation.ts';
import type { Problem } from './problem.ts';
import { problemsOf } from './problems.ts';
import { ALIVE, type Quorum, quorumOf } from './quorum.ts';
import { witnessHealth, type WitnessHealth } from './witness-health.ts';
import { SERVER_VOICE, type Voice } from './wording/voice.ts';
import { worded } from './wording/worded.ts';
import { isHarmless, wrongAddresses } from './wrong-addresses.ts';
import { zonesReport, type ZonesReport } from './zones-report.ts';

export interface LeaderHealth {
  /** null if unknown. */
  readonly node: number | null;
  /** Its client address; null if unknown. */
  readonly clients: string | null;
  /** When it became leader, in ms since the epoch on its own clock; null if unknown. */
  readonly sinceMs: number | null;
}

/** The result of `bellwether health`. The quorum, leader and nodes are the default group's. */
export interface ClusterHealth extends Quorum {
  /** well: healthy. impaired: serving, but degraded. down: some group accepts no writes. */
  readonly status: 'well' | 'impaired' | 'down';
  /** Present if no server accepts the TLS settings of the check, so that `status` is unknown. */
  readonly isRefused?: true;
  /** Present in the report of one named group: its quorum, leader and replicas. */
  readonly group?: string;
  /** null while the default group is down. */
  readonly leader: LeaderHealth | null;
  /** Absent unless a node has a witness. */
  readonly witness?: WitnessHealth;
  /** In order of their ids. */
  readonly nodes: readonly NodeHealth[];
  /** The named groups, in order of creation; absent if no node reports them. */
  readonly groups?: readonly GroupHealth[];
  /** Links that do not work between running nodes, also if other nodes relay for them. */
  readonly badLinks: readonly BadLink[];
  /** Peer connections without TLS; null if no node has TLS. */
  readonly plaintextLinks: readonly Link[] | null;
  /** @deprecated the same as `plaintextLinks` */
  readonly linksInClear: readonly Link[] | null;
  /** null when no member has a zone. */
  readonly placement: ZonesReport | null;
  /** Certificates and revocation lists that expire soon and are not problems; absent when none. */
  readonly expiring?: readonly string[];
  /** Repairs of disks, unused addresses and queues without disks: not problems; absent when none. */
  readonly notes?: readonly string[];
  /** From the option `report` of an application; absent without one. */
  readonly program?: {
    readonly summary: string;
    readonly details?: unknown;
    readonly isDown: boolean;
  };
  /** Causes before their consequences, and otherwise the most severe first. */
  readonly problems: readonly Problem[];
}

/**
 * Checks the health of a cluster.
 *
 * @param servers one is enough if it knows the others
 * @param timeoutMs overall timeout
 * @param fallbacks asked only if none of `servers` lists the members
 */
export async function clusterHealth(
  servers: readonly Server[],
  timeoutMs: number,
  fallbacks: readonly Server[] = [],
): Promise<ClusterHealth> {
  const untilMs = performance.now() + timeoutMs;
  const first = await observe(servers, timeoutMs, coversMembers);
  if (first.list !== undefined || fallbacks.length === 0) return await healthIn(first);
  const second = await observe(fallbacks, leftMs(untilMs), coversMembers);
  // A cluster that has shrunk to one node lists no members, and its configuration may be outdated.
  const isAlone = second.answers.every(({ state }) => state === 'silent');
  if (isAlone && first.answers.some(({ mode }) => mode === 'standalone'))
    return await healthIn(first);
  const asked = new Set(second.answers.map(({ server }) => nameOf(server)));
  const others = first.answers.filter(({ server }) => !asked.has(nameOf(server)));
  return await healthIn({ ...second, answers: [...others, ...second.answers] });
}

const HIDDEN_VIEWS =
  'disks, certificates, backups and named groups were not checked on all nodes: add view to their ' +
  'fourLetterWords (zoo.cfg: 4lw.commands.whitelist), or use --config on a node with an admin server';

function lookupNotes({ unresolved = [] }: Observation): readonly string[] {
  if (unresolved.length === 0) return [];
  const servers = unresolved.map(nameOf).join(', ');
  return [`DNS was too slow to ask ${servers} directly: check the names and the DNS servers`];
}

/** The commands name the member, because the given servers may be the nodes that wait. */
function unaddedNotes(answers: readonly ServerAnswer[]): readonly string[] {
  const { view, server } = answers.find((it) => it.view?.unaddedPeers !== undefined) ?? {};
  if (view?.unaddedPeers === undefined || server === undefined) return [];
  return [completeCommands(view.unaddedPeers, { '--server': nameOf(server) })];
}

/** A node's own suspicion about its port counts only while the leader has found nothing. */
function addressNotes(nodes: readonly ExaminedNode[], voice: Voice): readonly string[] {
  const found = wrongAddresses(nodes);
  const harmless = found.filter(isHarmless).map((it) => worded(it, voice));
  const suspicions = nodes
    .filter(({ health }) => !found.some(({ node }) => node === health.node))
    .flatMap(({ answer }) => answer?.view?.portMismatch ?? []);
  return [
    ...harmless.map(({ what, advice }) => `${what}: ${advice}`),
    ...suspicions.map((text) => completeCommands(text)),
  ];
}

/** Judges each node, and leaves out the answers of those that run as clusters of their own. */
async function examine(observation: Observation) {
  const found = (await foundNodes(observation)).map((it) => withReport(it, observation));
  const views = found.flatMap(({ view }) => view ?? []);
  const strays = strayNodes(found);
  // Beside nodes without data, a stray one is the cluster.
  const hasData = found.some(
    (it) => !strays.includes(it) && (it.answer?.progress?.entries ?? 0) > 0,
  );
  const outsiders = hasData ? strays : [];
  const answers = observation.answers.filter(
    (it) => !outsiders.some(({ answer }) => answer === it),
  );
  const foreign = [...idsOf(outsiders), ...foreignNodes(views, informantAmong(answers)?.view)];
  const nodes = found.map((node) => ({ ...node, health: nodeHealth(node, answers, foreign) }));
  return { nodes, views, answers, strays: idsOf(strays), foreign };
}

/** The one assessment behind the command line, the dashboard and the metrics. */
export async function healthIn(
  observation: Observation,
  voice = SERVER_VOICE,
): Promise<ClusterHealth> {
  const { nodes, views, answers, strays, foreign } = await examine(observation);
  const all = nodes.map(({ health }) => health);
  const isServing = all.some(isServingNode);
  const quorum = quorumOf(
    all,
    isServing ? 'led' : 'electing',
    informantAmong(answers)?.view?.witness,
  );
  const witness = witnessHealth(nodes);
  const groups = groupsHealth(nodes, observation.relayed ?? [], observation.groupTargets)?.map(
    (group): GroupHealth =>
      group.state === 'healthy' && lacksCopies(group, quorum)
        ? { ...group, state: 'degraded' }
        : group,
  );
  const links = badLinks(nodes);
  const problems = problemsOf({
    nodes,
    answers,
    strays,
    quorum,
    links,
    groups: groups ?? [],
  });
  const isDown =
    !isServing || quorum.tolerance < 0 || groups?.some(({ state }) => state === 'down') === true;
  const status = isDown ? 'down' : problems.length > 0 ? 'impaired' : 'well';
  const leader = isServing ? leaderOf(all, answers) : null;
  const plaintext = plaintextLinks(answers);
  const layout = layoutAmong(answers);
  const away = all.flatMap(({ node, state }) => (ALIVE.has(state) ? [] : (node ?? [])));
  const placement = layout ? zonesReport(layout, { away, leader: leader?.node ?? null }) : null;
  const expiring = expiryNotes(answers);
  const notes = [
    ...diskNotes(views, Date.now(), voice),
    ...addressNotes(nodes, voice),
    ...unaddedNotes(answers.filter(({ id }) => !foreign.includes(id!))),
    ...(nodes.some(({ answer, view }) => answer?.hidesView && !view) ? [HIDDEN_VIEWS] : []),
    ...lookupNotes(observation),
  ];
  const tls = {
    plaintextLinks: plaintext,
    linksInClear: plaintext,
    ...(expiring.length > 0 && { expiring }),
  };
  return {
    status,
    leader,
    ...quorum,
    ...(witness && { witness }),
    nodes: all,
    badLinks: links,
    ...tls,
    ...(notes.length > 0 && { notes }),
    ...(isRefused(all) && { isRefused: true }),
    placement,
    problems: problems.map((finding) => worded(finding, voice)),
    ...(groups && { groups }),
  };
}

const idsOf = (nodes: readonly FoundNode[]): readonly number[] =>
  nodes.flatMap(({ member }) => member?.id ?? []);

/** If most servers are down, that is an outage, whatever the others make of the TLS settings. */
function isRefused(nodes: readonly NodeHealth[]): boolean {
  const refusing = nodes.filter((it) => it.reasonCode === 'certificate' || it.reasonCode === 'tls');
  return nodes.every(({ state }) => state === 'silent') && 2 * refusing.length > nodes.length;
}

function leaderOf(nodes: readonly NodeHealth[], answers: readonly ServerAnswer[]): LeaderHealth {
  const answer = leaderAmong(answers);
  // If the leader itself is unreachable, its followers know its id.
  const node = answer === undefined ? informantAmong(answers)?.view?.leader : answer.id;
  const clients = answer === undefined ? undefined : nameOf(answer.server);
  const found = nodes.find((one) => one.clients === clients || one.node === node);
  return {
    node: node ?? found?.node ?? null,
    clients: clients ?? found?.clients ?? null,
    sinceMs: answer?.leadingSinceMs ?? null,
  };
}

/** Lists the problems of a cluster that is down, with their remedies. */
export function describeOutage({ problems }: ClusterHealth): string {
  return problems.map(({ what, advice }) => `${what}: ${advice}`).join('\n');
}
