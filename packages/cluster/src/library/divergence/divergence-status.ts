/* Describes differences between replicas for their operator. */
import type { NodeId } from '@bellwether/raft';
import type { Choice, ComparisonRecord, Difference } from '../../service/comparison-file.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import type { DivergenceStatus } from '../../shared/service.ts';
import type { Divergence } from '../embedding/replica-comparison.ts';

/** The records of this node and of the peers that run. */
export type Records = ReadonlyMap<NodeId, ComparisonRecord>;

const sorted = (ids: readonly NodeId[]): NodeId[] => [...new Set(ids)].sort((a, b) => a - b);

const nodesText = (ids: readonly NodeId[]): string =>
  `node${ids.length === 1 ? '' : 's'} ${ids.join(', ')}`;

const CHOOSE =
  'all keep serving their own data. Choose the one to keep with "bellwether keep" or ' +
  'keepReplica(): see docs/operating/divergence.md';

const AFTER_UPGRADE =
  'all keep serving, and become equal by themselves once all are up with the same version';

/** Oldest first. A node may not have heard yet that its peer has copied another state. */
export function differencesIn(records: Records): readonly (Difference & { id: NodeId })[] {
  return [...records]
    .flatMap(([id, { differences }]) => differences.map((it) => ({ ...it, id })))
    .filter(({ peer, index }) => index > (records.get(peer)?.copiedIndex ?? 0))
    .sort((a, b) => a.index - b.index || a.id - b.id || a.peer - b.peer);
}

/**
 * @param copying the choice that is being carried out
 * @param isUpgrade true if differences of contents alone are resolved automatically
 */
export function divergenceStatus(
  records: Records,
  { copying, isUpgrade }: { readonly copying: Choice | undefined; readonly isUpgrade: boolean },
): DivergenceStatus | undefined {
  const all = differencesIn(records);
  const index = all[0]?.index ?? copying?.index;
  if (index === undefined) return undefined;
  const chosen = copying ? [copying.keep, ...copying.nodes] : [];
  const nodes = sorted([...all.flatMap(({ id, peer }) => [id, peer]), ...chosen]);
  const named = new Set(all.flatMap((it) => it.subjects));
  const subjects = [...named].sort().slice(0, EMBEDDING_LIMITS.subjectsMax);
  const split = all.find(({ outcomes }) => outcomes !== undefined);
  const where = subjects.length === 0 ? '' : ` in ${subjects.join(', ')}`;
  const outcomes = split?.outcomes
    ? `; a write had another outcome on node ${split.id} (then ${split.outcomes.own}) than on node ` +
      `${split.peer} (then ${split.outcomes.theirs}), so each may lack acknowledged writes`
    : '';
  const message = `${nodesText(nodes)} differ${where}, first seen at index ${index}${enginesText(records)}${outcomes}`;
  const found = { index, nodes, subjects, message };
  if (copying !== undefined) {
    const advice = `the others copy the state of node ${copying.keep}, one at a time`;
    return { ...found, waitsFor: 'copies', advice };
  }
  if (isUpgrade && !split) return { ...found, waitsFor: 'upgrade', advice: AFTER_UPGRADE };
  return { ...found, waitsFor: 'operator', advice: CHOOSE };
}

function enginesText(records: Records): string {
  const users = new Map<string, NodeId[]>();
  for (const id of sorted([...records.keys()])) {
    const { engine } = records.get(id)!;
    if (engine !== undefined) users.set(engine, [...(users.get(engine) ?? []), id]);
  }
  const texts = [...users].map(([engine, ids]) => `${engine} on ${nodesText(ids)}`);
  return texts.length === 0 ? '' : ` (${texts.join('; ')})`;
}

export const NOT_DETERMINISTIC =
  'the state machine is not deterministic (it uses a clock, randomness, local state, or data that ' +
  'snapshot() omits), or the nodes run different versions of it';

/** Describes a difference that a majority has decided. */
export function findingText(nodeId: NodeId, divergence: Divergence, records: Records): string {
  const { index, kind, differing, subject = 'the outcome of a write' } = divergence;
  const others = nodesText(differing);
  if (records.get(nodeId)?.engine !== undefined) {
    return `${subject} differs between node ${nodeId} and ${others} at index ${index}${enginesText(records)}`;
  }
  const what =
    kind === 'result'
      ? `the command at index ${index} had a different result on node ${nodeId} than on ${others}`
      : `the state after index ${index} differs between node ${nodeId} and ${others}`;
  return `${what}: ${NOT_DETERMINISTIC}`;
}

export const CONSEQUENCES = {
  rebuilt: 'This node differs from the majority, so it rebuilds its state from theirs',
  outvoted:
    'This node differs from the majority, so it has stopped. Move its data directory away once the ' +
    'state machine is fixed: the node then copies its state from the others',
  outvotes: 'A majority agrees with this node: the other node will rebuild its state or stop',
} as const;
