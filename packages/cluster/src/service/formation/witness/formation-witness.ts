import { NO_NODE, partnersOf } from '@bellwether/raft';
import { ClusterError } from '../../../shared/errors.ts';
import { LEASE_LIMITS } from '../../../shared/leases/lease-rules.ts';
import { allVoters, LEAVING_NOTE } from '../../../shared/membership/members.ts';
import { WITNESS_LIMITS } from '../../../shared/witness/limits.ts';
import { RecordClient, type WitnessPort } from '../../witness/record-client.ts';
import { RecordKeeper } from '../../witness/record-keeper.ts';
import type { Succession } from '../../witness/record.ts';
import {
  addressText,
  type Announcement,
  type ClusterName,
  discoveryAddress,
} from '../announcement.ts';
import { minCopiesOf } from '../copies.ts';
import type { FormationEnvironment, FormationSettings, ManagedNode } from '../environment.ts';
import type { PeerTable } from '../peer-table.ts';
import { ClusterFence, leaseMsOf } from './cluster-fence.ts';
import { Founding } from './founding.ts';

interface Parts {
  readonly settings: FormationSettings;
  readonly environment: FormationEnvironment;
  readonly table: PeerTable;
}

interface Member {
  readonly node: ManagedNode;
  readonly keeper: RecordKeeper;
  readonly fence: ClusterFence | undefined;
}

/** The last replica of a cluster waits this long for the witness to record that it has stopped. */
const CLOSE_MS_MAX = 1_000;

const NO_STAMP =
  'one of them may continue alone only after both have run with the witness and `minCopies: 1`';

/** A replica's use of the witness: before it has a cluster, and with each node that it runs. */
export class FormationWitness {
  readonly founding: Founding;
  readonly #parts: Parts;
  readonly #client: RecordClient;
  #member: Member | undefined;
  #isLeaving = false;
  #closedMs: number | undefined;

  constructor(port: WitnessPort, parts: Parts) {
    const client = new RecordClient(port);
    client.onAnswer = () => this.#member?.keeper.tick();
    this.#parts = parts;
    this.#client = client;
    this.founding = new Founding({ ...parts, client, succession: () => this.#ofNewCluster });
  }

  /** False if a request fails, or the record is not this application's. */
  get isUsable(): boolean {
    const { problem, record } = this.#client;
    return (
      problem === undefined &&
      (record?.name ?? this.#parts.settings.name) === this.#parts.settings.name
    );
  }

  get isReached(): boolean {
    return this.#client.hasAnswered && this.isUsable;
  }

  /** True once the record shows that this replica's cluster may have served. */
  get isEstablished(): boolean {
    return (this.#member?.keeper.record?.index ?? 0) > 0;
  }

  /** The clusters that the record names as replaced by this replica's. */
  get superseded(): readonly string[] {
    return this.#member?.keeper.record?.replaces ?? [];
  }

  /** True until the witness has failed, or has shown neither a successor nor later writes. */
  get mayBeReplaced(): boolean {
    const { isReplaced = false, isUnverified = false } = this.#member?.keeper ?? {};
    return this.#client.isAwaited || isReplaced || isUnverified;
  }

  /** True if this replica is one of two voters, and has not been told that it is stale. */
  get mayTakeOver(): boolean {
    const { raft, witness } = this.#member?.node.status ?? {};
    if (witness?.stamp === undefined || witness.refusal !== undefined) return false;
    return partnersOf(raft!.membership, raft!.id).length > 0;
  }

  /** Why the witness does not help this replica to a leader. */
  get obstacle(): string | undefined {
    const { keeper, node, fence } = this.#member ?? {};
    const isPair = node?.status.raft.membership.voters.length === 2;
    const unstamped = isPair && node.status.witness?.stamp === undefined ? NO_STAMP : undefined;
    const reason = keeper?.problem ?? node?.status.witness?.refusal ?? unstamped;
    if (fence?.hasLapsed !== true || !this.#client.isFailing) return reason;
    const others = fence.rivals.map(addressText).join(', ') || 'none';
    return `${reason}. Without it, a replica that has no dataDir continues only while discovery lists it and the others (${others}) answer`;
  }

  /** True for a replica of the cluster that the record names in place of this replica's. */
  isSuccessor({ cluster }: Announcement): boolean {
    const isReplaced = this.#member?.keeper.isReplaced === true && !this.#parts.settings.isDurable;
    return isReplaced && cluster?.id === this.#client.record?.cluster;
  }

  attach(node: ManagedNode, cluster: ClusterName): void {
    const { settings, environment, table } = this.#parts;
    const client = this.#client;
    const needsFence = !settings.isDurable && settings.recoverAfterMs !== Infinity;
    const fence = needsFence ? new ClusterFence({ settings, table, client, cluster }) : undefined;
    const keeper = new RecordKeeper(client, node, {
      name: settings.name,
      cluster,
      allowsOneCopy: minCopiesOf(settings) === 1,
      succession: () => this.#successionOf(node, fence),
      fence,
      onProblem: (text) => environment.onError(new ClusterError('WITNESS_FAILED', text)),
      onRecovered: (text) => environment.onEvent(text, 'warn'),
    });
    if (this.#isLeaving) keeper.leave();
    this.#member = { node, keeper, fence };
  }

  detach(): void {
    this.#member?.node.watchClaims(() => {});
    this.#member = undefined;
    this.founding.onLeader();
  }

  /** @param tableMs the time on the table's clock */
  tick(tableMs: number): void {
    const { node, keeper, fence } = this.#member ?? {};
    const hasLeader = (node?.status.leadership.leaderId ?? NO_NODE) !== NO_NODE;
    const isLed = hasLeader || this.#parts.table.announcements.some(({ leader }) => leader);
    if (isLed) this.founding.onLeader();
    else this.founding.onNoLeader(tableMs);
    fence?.update(node!.status, keeper!.record?.replicas ?? [], tableMs);
  }

  /** Call it at the end of a tick, so that a read does not get in the way of a founding write. */
  request(): void {
    if (this.#member === undefined) this.#client.poll(WITNESS_LIMITS.pollMs);
    else this.#member.keeper.tick();
  }

  leave(): void {
    this.#isLeaving = true;
    this.#member?.keeper.leave();
  }

  /**
   * Records that the whole cluster stops, so that the next one need not wait for its lease.
   *
   * @returns true once this replica may stop
   */
  close(): boolean {
    const { node, keeper } = this.#member ?? {};
    const { table, settings } = this.#parts;
    if (settings.isDurable || keeper?.record === undefined || !this.isUsable) return true;
    const { members, raft } = node!.status;
    const hasAsked = (id: number): boolean =>
      id === raft.id || table.announcements.some((it) => it.id === id && it.isLeaving);
    const isLast = members?.members.every(({ id, note }) => hasAsked(id) || note === LEAVING_NOTE);
    if (raft.role !== 'leader' || isLast !== true) return true;
    const nowMs = this.#client.port.nowMs();
    this.#closedMs ??= nowMs;
    return keeper.record.isClosed || nowMs - this.#closedMs >= CLOSE_MS_MAX;
  }

  get #ofNewCluster(): Succession {
    const { settings } = this.#parts;
    const { isDurable, holdMs, secretTags } = settings;
    const isClosed = this.#closedMs !== undefined;
    const leadMs = isClosed ? 0 : leaseMsOf(settings) * LEASE_LIMITS.driftFactor;
    const { connected = 0, patient = 0 } = holdMs ?? {};
    const heldMs = isClosed || isDurable ? connected : Math.max(connected, patient);
    const waitMs = Math.ceil(leadMs + CLOSE_MS_MAX + heldMs);
    return { isDurable, isFenced: false, isClosed, waitMs, replicas: [], token: 0, secretTags };
  }

  #successionOf({ status, tokens }: ManagedNode, fence: ClusterFence | undefined): Succession {
    const { raft, peers, members } = status;
    const base = this.#ofNewCluster;
    const isFenced = (voter: number): boolean =>
      voter === raft.id || peers.some((it) => it.nodeId === voter && it.witness?.isFenced === true);
    const replicas = fence
      ? [{ id: raft.id, ...this.#parts.settings.address }, ...fence.rivals]
      : (members?.members ?? []).map(discoveryAddress);
    return {
      ...base,
      isFenced: fence !== undefined && allVoters(raft.membership).every(isFenced),
      replicas: replicas.slice(0, WITNESS_LIMITS.replicasMax),
      token: tokens.highest + tokens.margin * (base.isClosed ? 1 : WITNESS_LIMITS.tokenMargins),
    };
  }
}
