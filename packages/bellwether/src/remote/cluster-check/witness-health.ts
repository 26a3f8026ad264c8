/* What the nodes report about their witness, and the problems that follow from it. */
import type { NodeView } from '../reports/node-view.ts';
import type { ExaminedNode, NodeHealth } from './node-health.ts';
import type { Finding } from './problem.ts';
import type { Quorum } from './quorum.ts';

export interface WitnessHealth {
  readonly description: string;
  /** Why a node cannot use it; null if all that have it can. */
  readonly problem: string | null;
}

const viewsOf = (nodes: readonly ExaminedNode[]): readonly NodeView[] =>
  nodes.flatMap(({ role, answer }) => (role && answer?.view) ?? []);

/** Undefined if no member that answers has a witness. */
export function witnessHealth(nodes: readonly ExaminedNode[]): WitnessHealth | undefined {
  const reports = viewsOf(nodes).flatMap(({ witness }) => witness ?? []);
  const report =
    reports.find((it) => it.problem) ?? reports.find((it) => it.description) ?? reports[0];
  return report && { description: report.description, problem: report.problem ?? null };
}

/** A takeover leaves the lost voter as a learner, which joins again once it has caught up. */
export const isMeantToVote = ({ role, phase }: NodeHealth): boolean =>
  role === 'voter' || phase === 'joins';

export function witnessProblems(
  nodes: readonly ExaminedNode[],
  { voters }: Quorum,
): readonly Finding[] {
  const views = viewsOf(nodes);
  if (views.every(({ witness }) => witness === undefined)) return [];
  const isServing = nodes.some(({ health }) => health.state === 'serving');
  return [
    ...(isServing && voters === 1 ? [oneCopy(nodes.map(({ health }) => health))] : []),
    ...failures(views),
    ...views.flatMap(refusal),
    ...(voters === 2 ? views.flatMap(unconfigured) : []),
  ];
}

function oneCopy(nodes: readonly NodeHealth[]): Finding {
  const node = nodes.find(({ role }) => role === 'voter')?.node ?? null;
  const others = nodes.filter(({ phase }) => phase === 'joins');
  const other = others.find(({ state }) => state !== 'silent') ?? others[0];
  return { code: 'oneCopyLeft', node, joining: other?.node ?? null };
}

function failures(views: readonly NodeView[]): readonly Finding[] {
  const details = new Set(views.flatMap(({ witness }) => witness?.problem ?? []));
  return [...details].map((detail) => {
    const affected = views.filter(({ witness }) => witness?.problem === detail);
    return { code: 'witnessUnusable', nodes: affected.map(({ node }) => node), detail };
  });
}

function refusal({ node, witness }: NodeView): readonly Finding[] {
  const detail = witness?.refusal;
  return detail === undefined ? [] : [{ code: 'witnessRefuses', node, detail }];
}

function unconfigured({ node, voters, witness }: NodeView): readonly Finding[] {
  return witness === undefined && voters.includes(node) ? [{ code: 'witnessMissing', node }] : [];
}

/** A line for a terminal; none without a witness. */
export function witnessLines(
  health: Quorum & { readonly witness?: WitnessHealth; readonly leader: object | null },
): readonly string[] {
  const { witness, leader, voters, toleranceMax } = health;
  if (witness === undefined) return [];
  const state = `witness (${witness.description}): ${witness.problem === null ? 'usable' : 'unusable'}`;
  if (leader === null || voters > 2) return [state];
  if (voters === 1) return [`${state}; one copy is left`];
  return [
    `${state}; ${toleranceMax > 0 ? 'either voter can continue alone' : 'writes need both voters'}`,
  ];
}
