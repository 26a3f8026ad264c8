import { nameOf } from '../ask-word.ts';
import type { PeerView } from '../reports/node-view.ts';
import { areForeign } from './data-problems.ts';
import { type ExaminedNode, isHeard } from './node-health.ts';
import type { Finding } from './problem.ts';

/** A network link that does not work, in one or both directions, between two running nodes. */
export interface BadLink {
  /** The lower id first. */
  readonly nodes: readonly [number, number];
  /** Their peer addresses, as `host:port`, in the same order. */
  readonly addresses: readonly [string, string];
  /** relayed: other nodes pass on their messages. down: they cannot exchange messages. */
  readonly state: 'relayed' | 'down';
  /** The relaying nodes, from the first node to the second. Empty if the link is down. */
  readonly via: readonly number[];
  /** Present if an end's peer port is not the one in the member list, which is the likely cause. */
  readonly hasPortMismatch?: true;
  /** Present if only one of the two has TLS between nodes, which is the likely cause. */
  readonly hasTlsMismatch?: true;
  /** Present if they reach each other, but their handshake fails: why. */
  readonly detail?: string;
}

/** Combines the views of both ends, so that each link is listed once. */
export function badLinks(nodes: readonly ExaminedNode[]): readonly BadLink[] {
  const hearsay = nodes.flatMap(({ view }) => view?.peers ?? []);
  return nodes.flatMap((one) => nodes.flatMap((other) => linkBetween(one, other, hearsay) ?? []));
}

/** @param hearsay what all nodes report about their peers, for ends that cannot be asked */
function linkBetween(
  one: ExaminedNode,
  other: ExaminedNode,
  hearsay: readonly PeerView[],
): BadLink | undefined {
  const [first, second] = [one.member, other.member];
  if (first === undefined || second === undefined || first.id >= second.id) return undefined;
  if (one.health.state === 'silent' || other.health.state === 'silent') return undefined;
  // A node that is still opening its data, as on a full disk, has no links yet.
  if ([one, other].some(({ answer }) => answer?.starting !== undefined)) return undefined;
  if ([one, other].some(({ health }) => health.reasonCode === 'otherHistory')) return undefined;
  if (areForeign(one.view, other.view)) return undefined;
  const there = one.view?.peers.find(({ node }) => node === second.id);
  const back = other.view?.peers.find(({ node }) => node === first.id);
  const detail = there?.link?.refusal ?? back?.link?.refusal;
  const withTls = [one, other].flatMap(({ view }) =>
    view ? Array.isArray(view.peersInClear) : [],
  );
  const ends = {
    nodes: [first.id, second.id],
    addresses: [nameOf(first), nameOf(second)],
    ...([one, other].some(({ view }) => view?.portMismatch) && {
      hasPortMismatch: true as const,
    }),
    ...(new Set(withTls).size > 1 && { hasTlsMismatch: true as const }),
    ...(detail !== undefined && { detail }),
  } as const;
  const relaysOf = (from: number, to: number, own: PeerView | undefined) =>
    own === undefined ? reportedRelays(hearsay, from, to) : relaysTo(own);
  const via =
    relaysOf(first.id, second.id, there) ?? relaysOf(second.id, first.id, back)?.toReversed();
  if (via !== undefined) return { ...ends, state: 'relayed', via };
  // A copy can fill a slow link, so that the receiver waits seconds for each message.
  if ((isCopying(one) && isHeard(back)) || (isCopying(other) && isHeard(there))) return undefined;
  // A node that only its peers vouch for may have failed a moment ago.
  const isDown = answers(one) && answers(other) && (isUnheard(there) || isUnheard(back));
  return isDown ? { ...ends, state: 'down', via: [] } : undefined;
}

const relaysTo = (peer: PeerView | undefined): readonly number[] | undefined =>
  peer?.link?.state === 'relayed' ? peer.link.via : undefined;

function reportedRelays(
  hearsay: readonly PeerView[],
  from: number,
  to: number,
): readonly number[] | undefined {
  const detours = hearsay.flatMap(({ node, link }) => (node === from ? (link?.detours ?? []) : []));
  return detours.find((detour) => detour.to === to)?.via;
}

const answers = ({ health, view }: ExaminedNode): boolean =>
  health.state === 'serving' || health.state === 'waiting' || view !== undefined;

const isUnheard = (peer: PeerView | undefined): boolean => peer !== undefined && !isHeard(peer);

const isCopying = ({ health }: ExaminedNode): boolean =>
  health.reasonCode === 'catchingUp' || health.repair?.phase === 'copying';

export const linkProblem = ({ state, via, ...ends }: BadLink): Finding =>
  state === 'down' ? { code: 'linkDown', ...ends } : { code: 'linkRelayed', ...ends, via };

/**
 * Returns the `wanted` nodes that could not reach the largest part of them.
 *
 * @param running the nodes that can relay messages
 */
export function cutOff(
  wanted: readonly number[],
  running: readonly number[],
  links: readonly BadLink[],
): readonly number[] {
  const isBad = (one: number, other: number): boolean =>
    links.some(({ nodes }) => nodes.includes(one) && nodes.includes(other));
  const outsideOf = (start: number): readonly number[] => {
    const reached = new Set([start]);
    // A set's iterator also visits the nodes that are added meanwhile.
    for (const from of reached) for (const to of running) if (!isBad(from, to)) reached.add(to);
    return wanted.filter((node) => !reached.has(node));
  };
  return wanted.map(outsideOf).sort((a, b) => a.length - b.length)[0] ?? [];
}
