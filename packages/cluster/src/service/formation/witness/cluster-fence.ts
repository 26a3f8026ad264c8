import { NO_NODE } from '@bellwether/raft';
import { LEAVING_NOTE } from '../../../shared/membership/members.ts';
import type { NodeStatus } from '../../../shared/service.ts';
import { WITNESS_LIMITS } from '../../../shared/witness/limits.ts';
import type { RecordClient } from '../../witness/record-client.ts';
import type { Fence } from '../../witness/record-keeper.ts';
import {
  type Address,
  addressText,
  type ClusterName,
  discoveryAddress,
  isSameAddress,
  type Located,
} from '../announcement.ts';
import type { FormationSettings } from '../environment.ts';
import { FORMATION_LIMITS } from '../limits.ts';
import type { PeerTable } from '../peer-table.ts';
import { isLarge, reachesMajority } from '../standing.ts';

/** A healthy cluster extends its lease more often than this. */
const USUAL_AGE_MS = WITNESS_LIMITS.renewMs + WITNESS_LIMITS.pollMs;
/** After a longer gap between updates, what this process has heard may be old. */
const PAUSE_MS = 1_000;
/** Longer than DNS caches keep an answer that lacks a running replica. */
const UNLISTED_MS = 60_000;

/** The event loop, which renews it, may be blocked for a part of the time that a hold lasts. */
export const leaseMsOf = ({ holdMs }: FormationSettings): number =>
  Math.max(WITNESS_LIMITS.leaseMsMin, (holdMs?.connected ?? 0) + USUAL_AGE_MS);

/** True if a replica's successor has its address. A reload moves workers to other ports. */
export const hasFixedAddresses = ({ isDynamic, siblings = [] }: FormationSettings): boolean =>
  !isDynamic && siblings.length === 0;

interface Parts {
  readonly settings: FormationSettings;
  readonly table: PeerTable;
  readonly client: RecordClient;
  readonly cluster: ClusterName;
}

/**
 * The lease of a cluster without disks, as one replica knows it. Another replica may replace the
 * cluster once the record has not been renewed for longer. A cluster that hears every replica which
 * could do so needs no witness for its lease.
 */
export class ClusterFence implements Fence {
  readonly #parts: Parts;
  /** The other members, and the former ones that may still run, by address. */
  readonly #rivals = new Map<string, Located>();
  /** Former rivals that discovery has stopped listing, in case that answer was stale. */
  readonly #unlisted = new Map<string, { readonly rival: Located; readonly atMs: number }>();
  /** The recorded replicas that have been ruled out. */
  #dismissed = new Set<number>();
  /** When the lease last began, on the port's clock. */
  #sinceMs = -Infinity;
  #updatedMs: number;
  /** On the table's clock. */
  #resumedMs = -Infinity;
  /** True once the cluster or its predecessor has a record, which others may act on. */
  #isInForce: boolean;
  #couldElect = false;
  /** A quorum that elects no leader must not keep the record alive. */
  #mayRevive = true;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#isInForce = parts.cluster.replaces.length > 0;
    this.#updatedMs = parts.client.port.nowMs();
  }

  get rivals(): readonly Located[] {
    return [...this.#rivals.values()];
  }

  get leadUntilMs(): number {
    if (!this.#isInForce) return Infinity;
    return Math.max(0, this.#sinceMs + leaseMsOf(this.#parts.settings));
  }

  get hasLapsed(): boolean {
    return this.#parts.client.port.nowMs() >= this.leadUntilMs;
  }

  get need(): Fence['need'] {
    if (this.hasLapsed && this.#couldElect && this.#mayRevive) return 'write';
    const ageMs = this.#parts.client.port.nowMs() - this.#sinceMs;
    return this.#isInForce && ageMs > USUAL_AGE_MS ? 'read' : undefined;
  }

  onRenewed(atMs: number): void {
    const hadLapsed = this.hasLapsed;
    this.#isInForce = true;
    this.#sinceMs = Math.max(this.#sinceMs, atMs);
    if (hadLapsed && !this.hasLapsed) this.#mayRevive = false;
  }

  /** @param tableMs the time on the table's clock */
  update(status: NodeStatus, recorded: readonly Located[], tableMs: number): void {
    const { table, client } = this.#parts;
    const nowMs = client.port.nowMs();
    if (nowMs - this.#updatedMs > PAUSE_MS) this.#resumedMs = tableMs;
    this.#updatedMs = nowMs;
    this.#isInForce ||=
      status.witness?.stamp !== undefined || status.peers.some((it) => it.witness?.isFenced);
    this.#couldElect =
      status.leadership.leaderId === NO_NODE &&
      status.raft.membership.voters.includes(status.raft.id) &&
      (reachesMajority(status) || status.witness?.mayTakeOver === true);
    this.#mayRevive ||= !this.#couldElect;
    table.lookUp(this.#intervalMs);
    this.#trackRivals(status, recorded);
    const sinceMs = nowMs - this.#unchallengedAgoMs(status, tableMs);
    // Each extension is a message to the consensus.
    if (sinceMs > this.#sinceMs + WITNESS_LIMITS.pollMs) this.#sinceMs = sinceMs;
  }

  get #intervalMs(): number {
    return this.need ? FORMATION_LIMITS.searchMs : FORMATION_LIMITS.watchMs;
  }

  #trackRivals({ members, raft }: NodeStatus, recorded: readonly Located[]): void {
    const { settings } = this.#parts;
    const current = members?.members ?? [];
    this.#dismissed = new Set(recorded.map(({ id }) => id).filter((id) => this.#dismissed.has(id)));
    const inherited = recorded.filter(({ id }) => !this.#dismissed.has(id));
    for (const it of [
      ...this.#takeRelisted(current),
      ...inherited,
      ...current.map(discoveryAddress),
    ]) {
      if (it.id !== raft.id && !isSameAddress(it, settings.address))
        this.#rivals.set(addressText(it), it);
    }
    for (const [key, rival] of this.#rivals) {
      const member = current.find(({ id }) => id === rival.id);

      const hasLeft = !hasFixedAddresses(settings) && member?.note === LEAVING_NOTE;
      if (hasLeft) this.#dismissed.add(rival.id);
      const isUnlisted = member === undefined && !this.#mayContend(rival, current);
      if (isUnlisted) this.#unlisted.set(key, { rival, atMs: this.#updatedMs });
      if (hasLeft || isUnlisted) this.#rivals.delete(key);
    }
  }

  #takeRelisted(members: readonly Address[]): readonly Located[] {
    const relisted: Located[] = [];
    for (const [key, { rival, atMs }] of this.#unlisted) {
      const isListed =
        this.#parts.table.lookupProblem === undefined && this.#mayContend(rival, members);
      if (isListed) relisted.push(rival);
      if (isListed || this.#updatedMs - atMs > UNLISTED_MS) this.#unlisted.delete(key);
    }
    return relisted;
  }

  #mayContend(former: Address, members: readonly Address[]): boolean {
    const { table, settings } = this.#parts;
    if (table.lookupProblem !== undefined) return true;
    if (!settings.siblings?.length) return table.at(former)?.isListed === true;
    // Workers count as listed with their host, and hear of the leader from a member there.
    const isBeside = ({ host }: Address): boolean => host === former.host;
    return (
      !members.some(isBeside) && table.sightings.some((it) => it.isListed && isBeside(it.address))
    );
  }

  /** How long ago no replica was waiting to replace the cluster, as far as this one can tell. */
  #unchallengedAgoMs(status: NodeStatus, tableMs: number): number {
    const { table, client } = this.#parts;
    // A new replica waits for those that discovery lists.
    if (table.ownListedMs < this.#resumedMs) return Infinity;
    const hasGap = this.hasLapsed && this.#sinceMs > -Infinity;
    // The cluster may have been replaced meanwhile, so the witness is asked first.
    const mayKnow = client.record !== undefined && client.failedMs < this.leadUntilMs;
    if (hasGap && (mayKnow || Math.max(client.failedMs, client.confirmedMs) < this.leadUntilMs)) {
      return Infinity;
    }
    const listed = hasGap ? table.sightings.filter((it) => it.isListed) : [];
    const addresses = [...this.rivals, ...listed.map(({ address }) => address)];
    const agesMs = addresses.map((address) => this.#harmlessAgoMs(address, status, tableMs));
    return Math.max(tableMs - table.ownListedMs, ...agesMs);
  }

  /** An answer stands in for a renewal, and saves a follower its reads. */
  #isWorthProbing(isConnected: boolean, status: NodeStatus): boolean {
    const { confirmedMs, failedMs } = this.#parts.client;
    // While the witness answers, a large cluster is spared the handshakes of all with all.
    if (isLarge(status) && confirmedMs > failedMs)
      return !isConnected && status.leadership.leaderId !== NO_NODE;
    return !isConnected || this.need !== undefined;
  }

  #harmlessAgoMs(address: Address, status: NodeStatus, tableMs: number): number {
    const { members, peers } = status;
    const { table, cluster: own } = this.#parts;
    const member = members?.members.find((it) => isSameAddress(discoveryAddress(it), address));
    const peer = peers.find(({ nodeId }) => nodeId === member?.id);
    const heardAgoMs =
      (peer?.witness?.hasLeader === false ? undefined : peer?.silentMs) ?? Infinity;
    if (heardAgoMs < PAUSE_MS) return heardAgoMs;
    if (this.#isWorthProbing(peer?.connected === true, status))
      table.probe(address, this.#intervalMs);
    const { outcome, outcomeAskedMs = 0, announcement } = table.at(address) ?? {};
    const { isContending = false, cluster = own } = announcement ?? {};
    // A successor does not name a cluster that the witness has never known.
    const isOurs = cluster.id === own.id || own.replaces.includes(cluster.id);
    const isHarmless =
      outcome === 'answered'
        ? !isContending && isOurs
        : outcome === 'vacant' || outcome === 'foreign';
    return Math.min(heardAgoMs, isHarmless ? tableMs - outcomeAskedMs : Infinity);
  }
}
