import type { NodeView } from '../reports/node-view.ts';
import type { ServerAnswer } from '../server-answer.ts';
import { isListedAt, type ListedMember } from './configuration-text.ts';
import type { Observation } from './observation.ts';
import { sameHostAmong } from './same-host.ts';

/** A member with its answer, or a queried server that is not a member. */
export interface FoundNode {
  /** undefined if the server is not a member or cannot be identified. */
  readonly member: ListedMember | undefined;
  readonly answer: ServerAnswer | undefined;
  /** The current role; null for a non-member. */
  readonly role: 'voter' | 'learner' | null;
}

/** A node with its own report, whether it has given that here or to a peer. */
export interface ReportedNode extends FoundNode {
  readonly view: NodeView | undefined;
  /** A peer hears its consensus, but has asked its service in vain. */
  readonly ignoresPeers: boolean;
}

export function withReport(found: FoundNode, { relayed = [] }: Observation): ReportedNode {
  const report = relayed.find(({ node }) => node === found.member?.id);
  const ignoresPeers = report !== undefined && report.groups === undefined;
  return { ...found, view: found.answer?.view ?? report?.view, ignoresPeers };
}

/** The members that run as clusters of their own, at the addresses that the others list. */
export function strayNodes(nodes: readonly FoundNode[]): readonly FoundNode[] {
  const members = nodes.filter(({ member }) => member !== undefined);
  const historyOf = ({ answer }: FoundNode) => answer?.view?.history?.id ?? null;
  // The last member of a cluster that has shrunk is still in the list of a removed node.
  const hasShrunk = (node: FoundNode): boolean =>
    historyOf(node) !== null &&
    nodes.some((it) => it !== node && historyOf(it) === historyOf(node));
  if (members.length < 2) return [];
  return members.filter((it) => it.answer?.mode === 'standalone' && !hasShrunk(it));
}

/** The members in order of their ids, then the others. */
export async function foundNodes({
  list,
  answers: all,
}: Observation): Promise<readonly FoundNode[]> {
  // A node that waits to be added is asked again under the name in its own configuration.
  const answers = all.filter(
    (it) => !isUnadded(it) || it === all.find((one) => isUnadded(one) && one.id === it.id),
  );
  if (list === undefined) {
    return answers.map((answer) => ({
      member: undefined,
      answer,
      role: isUnadded(answer) ? null : 'voter',
    }));
  }
  const left = new Set(answers);
  // Apache ZooKeeper servers that share a host cannot be told apart.
  const alike = list.members.filter(({ clients }) => clients === undefined);
  const found = list.members.flatMap((member): FoundNode[] => {
    const own = [...left].filter((answer) => isOf(member, answer));
    for (const answer of own) left.delete(answer);
    const answer = bestAnswer(member, own, list.members);
    return answer === undefined && alike.includes(member)
      ? []
      : [{ member, answer, role: kindOf(member) }];
  });
  const others = left.size === 0 ? [] : await withoutOtherNames([...left], list.members);
  const placed = new Set(found.map(({ member }) => member));
  const unplaced = alike.filter((member) => !placed.has(member));
  const idOf = ({ member }: FoundNode): number => member?.id ?? Number.MAX_SAFE_INTEGER;
  return [...found, ...unidentified(others, unplaced)].sort((a, b) => idOf(a) - idOf(b));
}

/** A second server with the member's id answers at another member's address, or does not serve. */
function bestAnswer(
  member: ListedMember,
  answers: readonly ServerAnswer[],
  members: readonly ListedMember[],
): ServerAnswer | undefined {
  const running = answers.filter(({ state }) => state !== 'silent');
  const placed = running.filter(
    ({ server }) => isListedAt(member, server) || !members.some((it) => isListedAt(it, server)),
  );
  return placed.find(({ state }) => state === 'serving') ?? placed[0] ?? running[0] ?? answers[0];
}

const isUnadded = ({ view }: ServerAnswer): boolean => view?.howToAdd !== undefined;

const kindOf = ({ votes }: ListedMember): 'voter' | 'learner' => (votes ? 'voter' : 'learner');

/** A server that reports no id is known by its address. */
function isOf(member: ListedMember, { server, id, view }: ServerAnswer): boolean {
  const isAlone = view?.configuration === '' && view.waitsFor === undefined;
  if (id !== undefined && !isAlone) return id === member.id;
  return isListedAt(member, server);
}

/** Drops duplicate answers from members that were given under an alias, such as localhost. */
async function withoutOtherNames(
  answers: readonly ServerAnswer[],
  members: readonly ListedMember[],
): Promise<readonly ServerAnswer[]> {
  const known = members.flatMap(({ clients }) => clients ?? []);
  const hosts = [...known, ...answers.map(({ server }) => server)].map(({ host }) => host);
  const isSameHost = await sameHostAmong(hosts);
  return answers.filter(
    ({ server, view }) =>
      view !== undefined ||
      !known.some(({ host, port }) => port === server.port && isSameHost(host, server.host)),
  );
}

/**
 * Pairs the unidentified answers with members where possible.
 *
 * @param unplaced members that have no answer yet
 */
function unidentified(
  answers: readonly ServerAnswer[],
  unplaced: readonly ListedMember[],
): readonly FoundNode[] {
  const [member, ...more] = unplaced;
  const [answer] = answers;
  // A server with a view has an id, and so is none of these members.
  if (answer === undefined || answers.every(({ view }) => view !== undefined)) {
    return [
      ...unplaced.map((one) => ({ member: one, answer: undefined, role: kindOf(one) })),
      ...answers.map((one) => ({ member: undefined, answer: one, role: null })),
    ];
  }
  const isSure = member !== undefined && more.length === 0 && answers.length === 1;
  if (isSure) return [{ member, answer, role: kindOf(member) }];
  const kinds = unplaced.map(kindOf);
  const named = answers.map((answer): FoundNode => {
    const role = answer.mode === 'observer' ? 'learner' : 'voter';
    const at = answer.view === undefined ? kinds.indexOf(role) : -1;
    if (at >= 0) kinds.splice(at, 1);
    return { member: undefined, answer, role: at >= 0 ? role : null };
  });
  return [...named, ...kinds.map((role) => ({ member: undefined, answer: undefined, role }))];
}
