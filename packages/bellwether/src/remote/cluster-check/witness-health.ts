/* What the nodes report about their witness, and the problems that follow from it. */
import type { NodeView } from '../reports/node-view.ts';
import type { ExaminedNode, NodeHealth } from './node-health.ts';
import type { Problem } from './problem.ts';
import type { Quorum } from './quorum.ts';

export interface WitnessHealth {
  readonly description: string;
  /** Why a node cannot use it; null if all that have it can. */
  readonly problem: string | null;
}

const PAGE = 'docs/operating/witness.md';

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

/** The remedy for a voter that the witness does not allow to lead. */
export const REFUSAL_ADVICE = `start or reconnect the node with the latest data; if that is lost for good, see ${PAGE}#when-a-replica-waits`;

export const WITNESS_ADVICE = `until this is fixed, two voters tolerate no failure: see ${PAGE}`;

export function witnessProblems(
  nodes: readonly ExaminedNode[],
  { voters }: Quorum,
): readonly Problem[] {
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

function oneCopy(nodes: readonly NodeHealth[]): Problem {
  const holder = nodes.find(({ role }) => role === 'voter')?.node;
  const others = nodes.filter(({ phase }) => phase === 'joins');
  const other = others.find(({ state }) => state !== 'silent') ?? others[0];
  return {
    what: `one copy is left: node ${holder} acknowledges writes alone`,
    advice:
      other === undefined
        ? 'keep it running, and bring back or add a second voter'
        : `keep it running until node ${other.node}, or a replacement, has caught up and votes`,
  };
}

function failures(views: readonly NodeView[]): readonly Problem[] {
  const problems = new Set(views.flatMap(({ witness }) => witness?.problem ?? []));
  return [...problems].map((problem) => {
    const ids = views.filter(({ witness }) => witness?.problem === problem).map(({ node }) => node);
    const where = `${ids.length === 1 ? 'node' : 'nodes'} ${ids.join(', ')}`;
    return { what: `on ${where}, ${problem}`, advice: WITNESS_ADVICE };
  });
}

function refusal({ node, witness }: NodeView): readonly Problem[] {
  if (witness?.refusal === undefined || witness.refusal === witness.problem) return [];
  return [{ what: refusalText(node, witness.refusal), advice: REFUSAL_ADVICE }];
}

export const refusalText = (node: number, reason: string): string =>
  `node ${node} may not lead: ${reason}`;

function unconfigured({ node, voters, witness }: NodeView): readonly Problem[] {
  if (witness !== undefined || !voters.includes(node)) return [];
  const what = `node ${node} has no witness, so it cannot continue alone`;
  return [
    { what, advice: 'give all nodes the same witness; during a deploy, wait for it to finish' },
  ];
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
