import { ClusterError } from '../../shared/errors.ts';
import {
  type Address,
  addressText,
  type Announcement,
  type ClusterName,
  type Contest,
} from './announcement.ts';
import type { FormationEnvironment, ManagedNode } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import type { PeerTable } from './peer-table.ts';

type Verdict = 'prevails' | 'yields';

/** Another cluster of this application. */
interface Rival {
  readonly id: string;
  readonly metMs: number;
  heardMs: number;
  /** Its latest announcement, preferably one that names a leader. */
  latest: Announcement;
  /** What this replica's cluster does. */
  verdict?: Verdict | undefined;
  /** True once the rival, with a leader, has announced that it prevails. */
  hasPrevailed?: boolean;
  reported?: { readonly verdict: Verdict | undefined; readonly atMs: number };
}

/** This replica and its cluster, at one tick. */
export interface Side {
  readonly node: ManagedNode;
  readonly cluster: ClusterName;
  readonly hasLeader: boolean;
  /** False while the program may still be opening the groups that hold most of its writes. */
  readonly isCountable: boolean;
  /** The clusters that, by the witness's record, this one has replaced. */
  readonly superseded: readonly string[];
}

const { reportMs, splitReportMs, unreachableMs, replacedMax, watchMs } = FORMATION_LIMITS;

/**
 * Agrees with any other cluster of this application on which of them continues, and raises the
 * tokens above those of both. docs/internals/formation.md has the reasons.
 */
export class SplitWatch {
  readonly #environment: Pick<FormationEnvironment, 'onError'>;
  readonly #table: Pick<PeerTable, 'announcements' | 'at'>;
  readonly #rivals = new Map<string, Rival>();
  #entries: number | undefined;
  #floor = 0;
  #raisedMs = -Infinity;

  constructor(
    environment: Pick<FormationEnvironment, 'onError'>,
    table: Pick<PeerTable, 'announcements' | 'at'>,
  ) {
    this.#environment = environment;
    this.#table = table;
  }

  /** This replica's part of the agreement; undefined while it knows of no other cluster. */
  get contest(): Contest | undefined {
    if (this.#rivals.size === 0) return undefined;
    const idsWith = (verdict: Verdict): string[] =>
      [...this.#rivals.values()].flatMap((it) => (it.verdict === verdict ? it.id : []));
    const [prevailsOver, yieldsTo] = [idsWith('prevails'), idsWith('yields')];
    return { entries: this.#entries, prevailsOver, yieldsTo };
  }

  /** The latest announcement of a cluster that continues instead of this replica's. */
  get winner(): Announcement | undefined {
    return [...this.#rivals.values()].find(({ hasPrevailed }) => hasPrevailed)?.latest;
  }

  prevailsOver({ cluster }: Announcement): boolean {
    return this.#rivals.get(cluster?.id ?? '')?.verdict === 'prevails';
  }

  /** This replica starts a node in another cluster. The floor of the tokens applies there too. */
  reset(): void {
    this.#rivals.clear();
  }

  /** Makes the tokens of any cluster in which this replica continues exceed those of its node. */
  retireTokens({ tokens }: ManagedNode): void {
    this.#floor = Math.max(this.#floor, tokens.highest + tokens.margin);
  }

  check(side: Side, nowMs: number): void {
    const { node, cluster, hasLeader } = side;
    const others = this.#table.announcements.filter(
      (it) => it.cluster !== undefined && it.cluster.id !== cluster.id,
    );
    this.#entries = others.length > 0 ? entriesOf(side, others) : undefined;
    for (const other of others) this.#hear(other, side, nowMs);
    for (const rival of this.#rivals.values()) {
      if (this.#hasEnded(rival, nowMs)) this.#rivals.delete(rival.id);
      else if (hasLeader && rival.heardMs === nowMs) this.#report(rival, cluster.id, nowMs);
    }
    // The leader may never have heard the other cluster, so any replica raises them.
    if (!hasLeader || node.tokens.highest >= this.#floor) return;
    if (others.some(({ leader }) => leader) || nowMs - this.#raisedMs < watchMs) return;
    this.#raisedMs = nowMs;
    node.tokens.raiseAbove(this.#floor);
  }

  #hear(other: Announcement, side: Side, nowMs: number): void {
    const { id } = other.cluster!;
    const isLed = other.leader !== undefined;
    const areBothLed = isLed && side.hasLeader;
    const told = verdictIn(other, side.cluster.id);
    const known = this.#rivals.get(id);
    const { tokens } = side.node;
    const { token = 0 } = other;
    // This cluster began above its predecessor.
    const isAbove = side.cluster.replaces.includes(id) && token < tokens.highest;
    if ((areBothLed || (isLed && told === 'yields')) && !isAbove) {
      this.#floor = Math.max(this.#floor, token + tokens.margin);
      // Even above the other's counter, a holder may have a token from long ago.
      if (known === undefined) this.retireTokens(side.node);
    }
    if (!known && (!(areBothLed || told) || this.#rivals.size >= replacedMax)) return;
    const rival = known ?? { id, metMs: nowMs, heardMs: nowMs, latest: other };
    this.#rivals.set(id, rival);
    if (isLed || rival.heardMs < nowMs) rival.latest = other;
    rival.heardMs = nowMs;
    rival.verdict ??= told ?? this.#decide(other, side);
    // A leader that failed just after its decision has been followed by one that decided otherwise.
    if (told && told !== rival.verdict)
      rival.verdict = side.cluster.id < id ? 'prevails' : 'yields';
    rival.hasPrevailed =
      rival.verdict === 'yields' && (rival.hasPrevailed === true || (isLed && told === 'yields'));
  }

  /** Both counts keep growing, so only one replica compares them. */
  #decide(other: Announcement, { node, cluster }: Side): Verdict | undefined {
    const [own, theirs] = [this.#entries, other.contest?.entries];
    const areLeaders = node.status.leadership.role === 'leader' && other.leader?.id === other.id;
    if (!areLeaders || cluster.id > other.cluster!.id) return undefined;
    if (own === undefined || theirs === undefined) return undefined;
    return own >= theirs ? 'prevails' : 'yields';
  }

  /** A winner that is silent may only be cut off again. */
  #hasEnded({ heardMs, hasPrevailed, latest }: Rival, nowMs: number): boolean {
    const isSilent = (address: Address): boolean => {
      const { isListed, outcome = 'silent' } = this.#table.at(address) ?? {};
      return isListed === true && (outcome === 'silent' || outcome === 'denied');
    };
    return nowMs - heardMs >= unreachableMs && !(hasPrevailed && latest.peers.some(isSilent));
  }

  /** A replica that yields has its own reports. */
  #report(rival: Rival, ownId: string, nowMs: number): void {
    const { verdict, reported, latest } = rival;
    if (verdict === 'yields') return;
    if (verdict === undefined && (!latest.leader || nowMs - rival.metMs < reportMs)) return;
    if (reported && reported.verdict === verdict && nowMs - reported.atMs < splitReportMs) return;
    rival.reported = { verdict, atMs: nowMs };
    const outcome =
      verdict === 'prevails'
        ? "This one continues, without the other's writes. The other's replicas log where its state is"
        : 'Each has its own state and locks, because the other runs a release that cannot settle ' +
          'this. Stop all replicas of one, then start them again without their data';
    const message = `${splitText(ownId, latest)}. ${outcome}`;
    this.#environment.onError(new ClusterError('SPLIT_CLUSTER', message));
  }
}

export const splitText = (ownId: string, other: Announcement): string =>
  `there are two clusters: this replica is in ${ownId}, and ${addressText(other)} is in ${other.cluster!.id}`;

/** What another cluster's replica says that this cluster does. */
function verdictIn({ contest }: Announcement, ownId: string): Verdict | undefined {
  if (contest?.prevailsOver.includes(ownId) === true) return 'yields';
  return contest?.yieldsTo.includes(ownId) === true ? 'prevails' : undefined;
}

function entriesOf(side: Side, others: readonly Announcement[]): number | undefined {
  // The other would stop as soon as it reached the witness.
  if (others.some((it) => side.superseded.includes(it.cluster!.id))) return Number.MAX_SAFE_INTEGER;
  if (!side.isCountable) return undefined;
  return side.node.isBlank?.() === true ? 0 : historyLengthOf(side.node, side.cluster);
}

/** The entries that a cluster has applied in all groups, with those of its predecessors. */
export function historyLengthOf(node: ManagedNode, { inherited = 0 }: ClusterName): number {
  const entries = inherited + node.status.raft.appliedIndex + (node.groupEntries?.() ?? 0);
  // A restore skips ahead, in an application's tree to the time in microseconds.
  return Math.min(entries, Number.MAX_SAFE_INTEGER - 1);
}
