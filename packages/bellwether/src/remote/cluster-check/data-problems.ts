/* Problems of the data itself: conflicting histories, repairs, and a lasting loss of quorum. */
import type { NodeView } from '../reports/node-view.ts';
import type { Problem } from './problem.ts';
import type { Quorum } from './quorum.ts';

/** Longer than a restart of a machine usually takes. */
const QUORUM_GONE_MS = 5 * 60_000;

export const MAKE_ROOM = 'free up space or enlarge the disk: the node then resumes by itself';

const PAGE = 'docs/operating/recovery.md';

const nodesText = (ids: readonly number[]): string =>
  `${ids.length === 1 ? 'node' : 'nodes'} ${ids.join(', ')}`;

/** Groups the nodes by their history; empty unless some reject each other. */
function historiesIn(views: readonly NodeView[]): ReadonlyMap<string, readonly number[]> {
  const held = new Map<number, string>();
  const refusing = views.filter(({ history }) => (history?.foreign.length ?? 0) > 0);
  for (const { history } of refusing) {
    for (const { node, description } of history?.foreign ?? []) held.set(node, description);
  }
  const named = new Set(held.values());
  for (const { node, history } of views) {
    const isInvolved = history && (history.foreign.length > 0 || named.has(history.description));
    if (isInvolved) held.set(node, history.description);
  }
  const histories = new Map<string, number[]>();
  for (const [node, description] of [...held].sort(([a], [b]) => a - b)) {
    histories.set(description, [...(histories.get(description) ?? []), node]);
  }
  return histories;
}

export function twoHistories(views: readonly NodeView[], { voters }: Quorum): readonly Problem[] {
  const histories = [...historiesIn(views)];
  if (histories.length < 2) return [];
  const all = histories.flatMap(([, nodes]) => nodes);
  const held = histories.map(([description, nodes]) => {
    return `${nodesText(nodes)} ${nodes.length === 1 ? 'has' : 'have'} ${description}`;
  });
  const ways = histories.map(([, nodes]) => {
    const others = all.filter((node) => !nodes.includes(node));
    const isLed = views.some(
      ({ node, mode }) => nodes.includes(node) && (mode === 'leader' || mode === 'standalone'),
    );
    const way =
      isLed || 2 * nodes.length > voters
        ? `stop ${nodesText(others)}, move the data away and start with an empty directory`
        : `stop all nodes and run "bellwether recover" on the data of ${nodesText(nodes)}`;
    return `to keep the history of ${nodesText(nodes)}, ${way}`;
  });
  return [
    {
      what: `the nodes have different histories and reject each other: ${held.join('; ')}`,
      advice: `${ways.join('; ')} (${PAGE})`,
      embeddedAdvice: `choose one history: stop the other nodes, move their data away and start them again (${PAGE})`,
    },
  ];
}

/** True if either node rejects the other because of its history. */
export function areForeign(one: NodeView | undefined, other: NodeView | undefined): boolean {
  const refuses = (a?: NodeView, b?: NodeView): boolean =>
    a?.history?.foreign.some(({ node }) => node === b?.node) === true;
  return refuses(one, other) || refuses(other, one);
}

/** The nodes that cannot vote with `serving`, or without one, with the most common history. */
export function foreignNodes(
  views: readonly NodeView[],
  serving: NodeView | undefined,
): readonly number[] {
  const sides = [...historiesIn(views).values()].sort((a, b) => b.length - a.length);
  const own = sides.find((nodes) => nodes.some((node) => node === serving?.node)) ?? sides[0];
  return sides.filter((nodes) => nodes !== own).flat();
}

/** True if one of these problems explains why the node is not serving. */
export const hasDataProblem = (view: NodeView | undefined): boolean =>
  view?.repair !== undefined ||
  view?.howToAdd !== undefined ||
  (view?.history?.foreign.length ?? 0) > 0;

export function repairs({ node, repair, groupRepairs = [] }: NodeView): readonly Problem[] {
  const own = repair === undefined ? [] : [{ ...repair, where: `node ${node}` }];
  // A full disk holds up all groups of the node.
  const ofGroups = (repair?.cause === 'diskFull' ? [] : groupRepairs).map((it) => ({
    ...it,
    where: `group ${it.group} on node ${node}`,
  }));
  return [...own, ...ofGroups].map(({ where, cause, finding, phase, message }) => {
    const what = `${where} ${CAUSES[finding ?? cause] ?? 'has a fault'}`;
    if (message.includes('EMFILE')) return { what: `${where} cannot open files`, advice: message };
    if (cause === 'diskFull') return { what: `${where} has a full disk`, advice: MAKE_ROOM };
    if (phase === 'blocked') return { what: `${what}, and cannot repair itself`, advice: message };
    return { what: `${what}, and is repairing itself`, advice: message };
  });
}

/** A newer node may name other causes. */
const CAUSES: Readonly<Record<string, string>> = {
  emptyDisk: 'has no data',
  outdatedDisk: 'has an outdated disk',
  conflict: 'has writes that conflict with those of other nodes',
  damage: 'has damaged data',
  filesLost: 'has lost files that were in use',
  diverged: 'has diverged from the majority',
};

/** @param views of the nodes that answer, none of which serves */
export function lastingOutage(views: readonly NodeView[]): readonly Problem[] {
  const longestMs = Math.max(0, ...views.map(({ leaderlessMs = 0 }) => leaderlessMs));
  if (longestMs < QUORUM_GONE_MS || views.some(({ repair }) => repair?.phase === 'blocked'))
    return [];
  return [
    {
      what: `there has been no quorum for ${Math.floor(longestMs / 60_000)} minutes`,
      advice: `if a majority of the nodes is permanently lost, stop the others and run "bellwether recover" on their data directories (${PAGE})`,
      embeddedAdvice: `if a majority of the nodes is permanently lost, see their logs and ${PAGE}`,
    },
  ];
}
