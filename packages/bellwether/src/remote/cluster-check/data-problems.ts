/* Problems of the data itself: conflicting histories, repairs, and a lasting loss of quorum. */
import type { NodeView, RepairView } from '../reports/node-view.ts';
import type { Finding } from './problem.ts';
import type { Quorum } from './quorum.ts';

/** Longer than a restart of a machine usually takes. */
const QUORUM_GONE_MS = 5 * 60_000;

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

export function twoHistories(views: readonly NodeView[], { voters }: Quorum): readonly Finding[] {
  const histories = [...historiesIn(views)].map(([description, nodes]) => {
    const isLed = views.some(
      ({ node, mode }) => nodes.includes(node) && (mode === 'leader' || mode === 'standalone'),
    );
    return { description, nodes, isViable: isLed || 2 * nodes.length > voters };
  });
  if (histories.length < 2) return [];
  return [{ code: 'twoHistories', nodes: histories.flatMap(({ nodes }) => nodes), histories }];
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

export function divergence(views: readonly NodeView[]): readonly Finding[] {
  const [first] = views.flatMap((view) => view.divergence ?? []);
  if (first === undefined) return [];
  const { message: detail, advice: remedy, waitsFor } = first;
  return [{ code: 'diverged', detail, remedy, waitsFor }];
}

export function repairs({ node, repair, groupRepairs = [] }: NodeView): readonly Finding[] {
  const all: readonly (RepairView & { readonly group?: string })[] = [
    ...(repair === undefined ? [] : [repair]),
    ...groupRepairs,
  ];
  return all.map((it) => ({
    code: codeOf(it),
    node,
    ...(it.group !== undefined && { group: it.group }),
    cause: it.finding ?? it.cause,
    detail: it.message,
  }));
}

function codeOf({ cause, finding, phase }: RepairView) {
  if (finding === 'noDescriptors') return finding;
  if (cause === 'diskFull') return cause;
  return phase === 'blocked' ? 'repairBlocked' : 'repairing';
}

/** @param views of the nodes that answer, none of which serves */
export function lastingOutage(views: readonly NodeView[]): readonly Finding[] {
  const leaderlessMs = Math.max(0, ...views.map((view) => view.leaderlessMs ?? 0));
  return leaderlessMs < QUORUM_GONE_MS ? [] : [{ code: 'lastingOutage', leaderlessMs }];
}
