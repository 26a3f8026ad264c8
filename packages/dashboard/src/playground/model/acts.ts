import type { NodeId } from '@bellwether/raft';

/** Node faults, and the repair for each. */
const NODE_FAULTS = ['kill', 'freeze', 'isolate', 'slowDisk'] as const;
const NODE_REPAIRS = ['start', 'thaw', 'rejoin', 'goodDisk'] as const;
const NODE_ACTS = [...NODE_FAULTS, ...NODE_REPAIRS];
export type NodeActKind = (typeof NODE_ACTS)[number];

/** Actions on a link. Each direction is a separate link. */
const LINK_ACTS = ['cut', 'slow', 'mend'] as const;
export type LinkActKind = (typeof LINK_ACTS)[number];

const FAULTS: ReadonlySet<string> = new Set([...NODE_FAULTS, 'cut', 'slow']);

/** An action on the cluster. */
export type Act =
  | { readonly kind: NodeActKind; readonly node: NodeId }
  | { readonly kind: LinkActKind; readonly from: NodeId; readonly to: NodeId };

/** An action and its virtual time. */
export interface TimedAct {
  readonly atMs: number;
  readonly act: Act;
}

/** Returns true for a fault, and false for a repair. */
export const isFault = ({ kind }: Act): boolean => FAULTS.has(kind);

/** Formats actions for a URL: `400-kill-3_950.5-cut-1-2`. */
export function writeActs(acts: readonly TimedAct[]): string {
  return acts.map(({ atMs, act }) => [atMs, act.kind, ...nodesOf(act)].join('-')).join('_');
}

/** Parses the output of `writeActs`, skipping invalid parts. `nodes` is the cluster size. */
export function readActs(text: string, nodes: number): readonly TimedAct[] {
  return text.split('_').flatMap((part) => {
    const [time, kind, ...ids] = part.split('-');
    const atMs = Number(time);
    const act = actOf(kind, ids.map(Number));
    const isKnown = (id: NodeId): boolean => Number.isInteger(id) && id >= 1 && id <= nodes;
    if (act === undefined || !nodesOf(act).every(isKnown)) return [];
    return Number.isFinite(atMs) && atMs >= 0 ? [{ atMs, act }] : [];
  });
}

function actOf(kind: string | undefined, ids: readonly number[]): Act | undefined {
  const [first = 0, second = 0] = ids;
  const ofNode = NODE_ACTS.find((each) => each === kind);
  if (ofNode !== undefined) return { kind: ofNode, node: first };
  const ofLink = LINK_ACTS.find((each) => each === kind);
  if (ofLink === undefined || first === second) return undefined;
  return { kind: ofLink, from: first, to: second };
}

function nodesOf(act: Act): readonly NodeId[] {
  return 'node' in act ? [act.node] : [act.from, act.to];
}
