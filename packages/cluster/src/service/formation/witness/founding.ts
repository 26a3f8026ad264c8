import type { LogIndex, NodeId } from '@bellwether/raft';
import { noClaims } from '../../../shared/witness/claims.ts';
import { WITNESS_LIMITS } from '../../../shared/witness/limits.ts';
import type { RecordClient } from '../../witness/record-client.ts';
import { foreignText, latestReplaced } from '../../witness/record-keeper.ts';
import type { Succession, WitnessRecord } from '../../witness/record.ts';
import { addressText, type ClusterName, isSameAddress } from '../announcement.ts';
import type { FormationEnvironment, FormationSettings } from '../environment.ts';
import { FORMATION_LIMITS } from '../limits.ts';
import type { PeerTable } from '../peer-table.ts';
import { hasFixedAddresses } from './cluster-fence.ts';

/** A cluster that the witness has recorded, and that this replica is to bootstrap. */
export interface Charter {
  readonly cluster: ClusterName;
  /** The record before it. */
  readonly predecessor: WitnessRecord | undefined;
}

/** A replica that would start the cluster from its state. */
export interface Survivor {
  readonly id: NodeId;
  readonly cluster: ClusterName;
  readonly appliedIndex: LogIndex;
  /** True if too many voters have provably ended, and no hold can be left. */
  readonly isLossProven: boolean;
}

/** Replicas that cannot hear each other try in the order of their states, this far apart. */
const TURN_MS = 3 * WITNESS_LIMITS.pollMs;

interface Parts {
  readonly settings: FormationSettings;
  readonly environment: Pick<FormationEnvironment, 'newClusterId'>;
  readonly table: PeerTable;
  readonly client: RecordClient;
  /** Describes a new cluster. */
  readonly succession: () => Succession;
}

/** Decides whether a replica without a leader may bootstrap a cluster, and has that recorded. */
export class Founding {
  readonly #parts: Parts;
  /** Since when this replica has reached the witness, and has heard of no leader. */
  #sinceMs: number | undefined;
  /** When each listed address could last have had a replica of the recorded cluster. */
  readonly #hiddenMs = new Map<string, number>();
  /** True if another worker may run on this host without being heard. */
  #hasHiddenNeighbour = false;
  /** A write whose answer was lost may take effect at any time, so all name the same cluster. */
  #attempt: (Charter & { readonly claimsId: string }) | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** A replica that is not contending cannot replace the cluster within a lease. */
  get isContending(): boolean {
    return this.#sinceMs !== undefined;
  }

  /** True if the recorded cluster has not had a leader for a lease. */
  get isAbandoned(): boolean {
    return this.#quietMs >= this.#waitMs;
  }

  onLeader(): void {
    this.#sinceMs = undefined;
    this.#hiddenMs.clear();
  }

  /** @param tableMs the time on the table's clock */
  onNoLeader(tableMs: number): void {
    const { client, table, settings } = this.#parts;
    const nowMs = client.port.nowMs();
    const isReached = client.confirmedMs > client.failedMs;
    this.#sinceMs = isReached ? (this.#sinceMs ?? nowMs) : undefined;
    this.#hasHiddenNeighbour = false;
    for (const { address, isListed, outcome, failingSinceMs = tableMs } of table.sightings) {
      const hasRefused =
        outcome === 'refused' && tableMs - failingSinceMs >= FORMATION_LIMITS.refusedMs;
      const isKnown = outcome === 'answered' || outcome === 'vacant' || outcome === 'foreign';
      if (hasRefused || isKnown) this.#hiddenMs.delete(addressText(address));
      else if (isListed) this.#hiddenMs.set(addressText(address), nowMs);
      const isNeighbour = settings.siblings?.some((it) => isSameAddress(it, address)) === true;
      this.#hasHiddenNeighbour ||= isNeighbour && !hasRefused && !isKnown;
    }
    for (const [address, atMs] of this.#hiddenMs) {
      if (nowMs - atMs >= this.#waitMs) this.#hiddenMs.delete(address);
    }
  }

  /** Returns the charter, once, if the witness has just shown that this replica's write won. */
  takeCharter(): Charter | undefined {
    const { record, isFresh } = this.#parts.client;
    const attempt = this.#attempt;
    if (attempt === undefined || record?.claims.id !== attempt.claimsId || !isFresh)
      return undefined;
    this.#attempt = undefined;
    return attempt;
  }

  /** Gives up the charter. Returns its cluster, which the witness may have recorded all the same. */
  withdraw(): readonly string[] {
    const id = this.#attempt?.cluster.id;
    this.#attempt = undefined;
    return id === undefined ? [] : [id];
  }

  /** Takes a step towards a charter. Returns why there is none yet. */
  apply(survivor?: Survivor): string {
    const { client } = this.#parts;
    const obstacle = this.obstacle(survivor);
    if (obstacle === undefined) client.replace(() => this.#newRecord(survivor));
    return client.problem ?? obstacle ?? client.describe('is recording the new cluster');
  }

  obstacle(survivor?: Survivor): string | undefined {
    const { client, settings } = this.#parts;
    const { record } = client;
    if (record === undefined && !client.isMissing)
      return client.problem ?? client.describe('has not answered');
    if (record === undefined && (survivor?.isLossProven ?? true)) return undefined;
    if (record && record.name !== settings.name) return client.describe(foreignText(record));
    if (record && survivor?.isLossProven && this.#hasEnded(record, survivor)) return undefined;
    if (record && this.#hasOtherSecret(record)) return client.describe(otherSecretText(record));
    const hasDisks = record !== undefined && record.isDurable && record.index > 0;
    if (hasDisks && settings.isRestored !== true) return client.describe(disksText(record));
    const turns = survivor === undefined ? 2 : Number(survivor.appliedIndex < (record?.index ?? 0));
    if (this.#quietMs < this.#waitMs + (record?.isClosed ? 0 : turns * TURN_MS)) {
      return client.describe(runningText(record, this.#waitMs));
    }
    const [hidden] = this.#hiddenMs.keys();
    if (hidden === undefined || this.#isOverruled || this.#isAwaited(survivor)) return undefined;
    return (
      `${hidden} does not answer, and may belong to a cluster that cannot reach the witness. ` +
      'If it is gone for good, remove it from discovery, or start a replica with BELLWETHER_RECOVER_AFTER_MS=5000'
    );
  }

  get #waitMs(): number {
    const { client, succession } = this.#parts;
    return (client.record ?? succession()).waitMs;
  }

  get #quietMs(): number {
    const { confirmedMs, unchangedMs } = this.#parts.client;
    return Math.min(unchangedMs, confirmedMs - (this.#sinceMs ?? Infinity));
  }

  /** Such a cluster may be healthy, and only cut off from the witness. */
  #hasOtherSecret({ secretTags: theirs, isClosed }: WitnessRecord): boolean {
    const { secretTags: own, isRestored } = this.#parts.settings;
    if (own === undefined || theirs === undefined || isClosed || isRestored === true) return false;
    return !own.some((tag) => theirs.includes(tag));
  }

  /** True if an operator has said that the old replicas are gone. */
  get #isOverruled(): boolean {
    const { settings, table } = this.#parts;
    const limitsMs = [settings, ...table.announcements].map((it) => it.recoverAfterMs ?? Infinity);
    return settings.isRestored === true || this.#quietMs >= Math.min(...limitsMs);
  }

  /** True if the recorded cluster stops when it hears neither the witness nor this replica. */
  #isAwaited(survivor: Survivor | undefined): boolean {
    const { client, settings, table } = this.#parts;
    if (client.record?.isFenced !== true || !table.isOwnListed) return false;
    // The cluster does not await a worker that should hear of the leader from its neighbours.
    if (this.#hasHiddenNeighbour) return false;
    return client.record.replicas.some((it) =>
      hasFixedAddresses(settings) ? isSameAddress(it, settings.address) : it.id === survivor?.id,
    );
  }

  /** The survivor's own membership may be outdated. */
  #hasEnded(record: WitnessRecord, { cluster }: Survivor): boolean {
    const { table, settings } = this.#parts;
    const outcomes = record.replicas
      .filter((it) => !isSameAddress(it, settings.address))
      .map((it) => table.at(it)?.outcome);
    const isAllKnown = outcomes.every((it) => it === 'answered' || it === 'vacant');
    return record.cluster === cluster.id && isAllKnown;
  }

  #newRecord(survivor: Survivor | undefined): WitnessRecord {
    const { client, settings, environment, succession } = this.#parts;
    const predecessor = client.record;
    const id = this.#attempt?.cluster.id ?? environment.newClusterId();
    const claimsId = this.#attempt?.claimsId ?? client.port.newId();
    const ended = [predecessor?.cluster, survivor?.cluster.id].filter((it) => it !== id);
    // Restored data may have the name of the cluster that it replaces.
    const history = predecessor?.cluster === id ? predecessor.history : undefined;
    const earlier = [...(survivor?.cluster.replaces ?? []), ...(predecessor?.replaces ?? [])];
    const replaces = latestReplaced([history, ...ended, ...earlier.filter((it) => it !== id)]);
    // A replica that hears of its successor discards its state, which one with a disk must keep.
    const announced = settings.isDurable ? [] : replaces.slice(0, FORMATION_LIMITS.replacedMax);
    this.#attempt = { cluster: { id, replaces: announced }, predecessor, claimsId };
    const rest = { ...succession(), token: predecessor?.token ?? 0, claims: noClaims(claimsId) };
    return { name: settings.name, cluster: id, replaces, index: 0, term: 0, ...rest };
  }
}

function placeOf({ cluster, replicas }: WitnessRecord): string {
  const addresses = replicas.slice(0, 5).map(addressText).join(', ');
  return addresses === '' ? `cluster ${cluster}` : `cluster ${cluster} at ${addresses}`;
}

const otherSecretText = (record: WitnessRecord): string =>
  `names ${placeOf(record)}, which has another secret. Give each deployment its own record. If that ` +
  'cluster is gone for good, delete the record';

const disksText = (record: WitnessRecord): string =>
  `names ${placeOf(record)}, which has its data on disk. Start its replicas, or restore a backup. ` +
  'To start empty, stop all replicas and delete the record. Another deployment needs its own record';

function runningText(record: WitnessRecord | undefined, waitMs: number): string {
  const what = record === undefined ? 'has lost its record' : `names ${placeOf(record)}`;
  return (
    `${what}. This replica takes its place once the record has not been renewed for ` +
    `${Math.ceil(waitMs / 1000)} s. If this lasts, the cluster runs out of its reach, or another ` +
    'deployment uses the same record'
  );
}
