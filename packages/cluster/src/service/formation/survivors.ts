import type { NodeId } from '@bellwether/raft';
import { allVoters, findMember, shareOf } from '../../shared/membership/members.ts';
import type { NodeStatus } from '../../shared/service.ts';
import {
  discoveryAddress,
  isSameAddress,
  type Announcement,
  type Located,
} from './announcement.ts';
import { mayHideReplica } from './bootstrap.ts';
import type { FormationSettings } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import type { PeerTable, Sighting } from './peer-table.ts';

/** The choices of a replica without a disk, during one time without a leader. */
export class Survivors {
  readonly #settings: FormationSettings;
  readonly #table: PeerTable;
  readonly #sinceMs: number;
  /** Voters whose processes have ended. Without a disk, they never return. */
  readonly #gone = new Set<NodeId>();
  #others: readonly Located[] = [];
  #isVoter = true;
  /** True if it lacks an entry that another survivor knows to be committed. */
  #isBehind = false;
  #isConnected = false;
  #expectsRestart = false;
  /** Since when too many voters have been known to be gone. */
  #provenSinceMs: number | undefined;

  constructor(settings: FormationSettings, table: PeerTable, nowMs: number) {
    this.#settings = settings;
    this.#table = table;
    this.#sinceMs = nowMs;
  }

  get isLossProven(): boolean {
    return this.#provenSinceMs !== undefined;
  }

  /** A restart does not wait for the patient holds of survivors, so these must end them. */
  get expectsRestart(): boolean {
    return this.#expectsRestart;
  }

  /** What the other survivors need to know. */
  get report(): Pick<Announcement, 'gone' | 'cannotLead'> {
    return {
      gone: [...this.#gone],
      // Another survivor restarts the cluster on this answer.
      cannotLead: this.#cannotLead && (this.#expectsRestart || this.#patientMs === 0),
    };
  }

  update(
    { raft, members, peers }: NodeStatus,
    fellows: readonly Announcement[],
    nowMs: number,
  ): void {
    const voters = allVoters(raft.membership);
    this.#isVoter = voters.includes(raft.id);
    this.#isBehind = fellows.some(
      ({ appliedIndex, membersVersion = 0 }) =>
        appliedIndex > raft.lastIndex ||
        (membersVersion <= appliedIndex && membersVersion > (members?.version ?? 0)),
    );
    this.#isConnected = fellows.length > 0 || peers.some(({ connected }) => connected);
    this.#others = voters
      .flatMap((id) => (id === raft.id ? undefined : members && findMember(members, id)) ?? [])
      .map(discoveryAddress);
    const reporters = [...fellows, ...this.#table.announcements.filter(({ cluster }) => !cluster)];
    for (const voter of this.#others) {
      const isReported = reporters.some(({ gone }) => gone?.includes(voter.id));
      if (isReported || this.#hasEnded(voter)) this.#gone.add(voter.id);
    }
    const left = new Set(voters.filter((id) => !this.#gone.has(id)));
    const isLost = voters.length > 0 && shareOf(left, raft.membership) <= 0.5;
    this.#provenSinceMs = isLost ? (this.#provenSinceMs ?? nowMs) : undefined;
    const isAnyGone = this.#gone.size > 0 || fellows.some(({ gone = [] }) => gone.length > 0);
    const isTimeoutNear = this.timeout(nowMs + this.#holdMs) !== undefined;
    const isOutage = nowMs - this.#sinceMs >= FORMATION_LIMITS.leaderlessMs;
    this.#expectsRestart = isOutage && ((this.#cannotLead && isAnyGone) || isTimeoutNear);
  }

  /** True if it is this replica that would start a new cluster from its state, and no hold is left. */
  isFirstToRestart(own: Announcement, nowMs: number): boolean {
    // A replica that cannot even reach DNS is probably the one that is cut off.
    if (this.#table.lookupProblem !== undefined) return false;
    const waitMs = Math.max(FORMATION_LIMITS.leaderlessMs, this.#holdMs);
    return isBestSurvivor(own, this.#table.announcements) && nowMs - this.#sinceMs >= waitMs;
  }

  /** Why the cluster can never have a leader again; undefined if that is not certain. */
  proofOfLoss(own: Announcement, nowMs: number): string | undefined {
    if (this.#settings.recoverAfterMs === Infinity) return undefined;
    const isDue = nowMs - (this.#provenSinceMs ?? Infinity) >= this.#holdMs;
    if (!isDue || !this.#isEveryoneAccountedFor(own, nowMs)) return undefined;
    return `the processes of the voters ${[...this.#gone].join(', ')} have ended`;
  }

  /** The reason to restart that some replica's `recoverAfterMs` gives, if any. */
  timeout(nowMs: number): string | undefined {
    const all = [this.#settings, ...this.#table.announcements];
    const limitMs = Math.min(...all.map((it) => it.recoverAfterMs ?? Infinity));
    return nowMs - this.#sinceMs >= limitMs ? `there was no leader for ${limitMs} ms` : undefined;
  }

  get #cannotLead(): boolean {
    return this.isLossProven || this.#isBehind || !this.#isVoter;
  }

  get #patientMs(): number {
    return this.#settings.holdMs?.patient ?? 0;
  }

  get #holdMs(): number {
    const { holdMs } = this.#settings;
    return (this.#isConnected ? holdMs?.connected : holdMs?.cutOff) ?? 0;
  }

  /** True unless a voter that is only cut off may still need this node's vote. */
  isDispensable(nowMs: number): boolean {
    const mayRun = (voter: Located): boolean => {
      const sighting = this.#table.at(voter);
      return sighting?.isListed === true && mayHideReplica(sighting, this.#settings, nowMs);
    };
    return !this.#isVoter || !this.#others.some(mayRun);
  }

  /** A refused connection is no proof, because a firewall can cause it. */
  #hasEnded(voter: Located): boolean {
    if (isSameAddress(voter, this.#settings.address)) return true;
    const sighting = this.#table.at(voter);
    if (sighting === undefined || sighting.outcomeAskedMs < this.#sinceMs) return false;
    const { outcome, announcement } = sighting;
    return outcome === 'vacant' || (outcome === 'answered' && announcement?.id !== voter.id);
  }

  /** True if no replica can lead under a later membership, or restart the cluster as well. */
  #isEveryoneAccountedFor({ cluster }: Announcement, nowMs: number): boolean {
    const { announcements, sightings } = this.#table;
    const agrees = (it: Announcement): boolean =>
      it.cluster === undefined || it.cannotLead === true;
    const answers = ({ id }: Located): boolean =>
      announcements.some((it) => it.id === id && it.cluster?.id === cluster?.id);
    const gone = this.#others.filter(({ id }) => this.#gone.has(id));
    // The membership may still name a learner whose pod was deleted.
    const isDeleted = ({ isListed, failingSinceMs = nowMs }: Sighting): boolean =>
      !isListed &&
      nowMs - failingSinceMs >= Math.max(FORMATION_LIMITS.unreachableMs, this.#patientMs);
    const open = sightings.filter(
      (it) => !isDeleted(it) && !gone.some((voter) => isSameAddress(voter, it.address)),
    );
    return (
      announcements.every(agrees) &&
      this.#others.every((voter) => gone.includes(voter) || answers(voter)) &&
      !open.some((sighting) => mayHideReplica(sighting, this.#settings, nowMs))
    );
  }
}

/** True if no other survivor has a more recent state, or is already restarting the cluster. */
function isBestSurvivor(own: Announcement, heard: readonly Announcement[]): boolean {
  const clusterId = own.cluster!.id;
  return !heard.some((other) => {
    if (other.cluster?.replaces.includes(clusterId) === true) return true;
    if (other.cluster?.id !== clusterId) return false;
    return !other.isLeaving && (other.appliedIndex - own.appliedIndex || own.id - other.id) > 0;
  });
}
