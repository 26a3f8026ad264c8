import type { NodeId } from '@bellwether/raft';
import {
  addressText,
  isSameAddress,
  type Address,
  type Announcement,
  type ProbeResult,
} from './announcement.ts';
import type { FormationEnvironment, FormationSettings } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';

/** What is known about one address. */
export interface Sighting {
  readonly address: Address;
  /** True if the latest lookup returned it. */
  isListed: boolean;
  /** The outcome of this replica's latest probe; undefined before the first, and once outdated. */
  outcome: 'answered' | Exclude<ProbeResult, Announcement> | undefined;
  /** Since when probes have had that outcome. */
  outcomeSinceMs: number;
  /** Since when probes have failed in any way; undefined unless the latest has. */
  failingSinceMs: number | undefined;
  /** When the probe with that outcome was sent. */
  outcomeAskedMs: number;
  /** The latest announcement from there, whether it was an answer or a probe. */
  announcement: Announcement | undefined;
  heardMs: number;
  /** When it was last listed, heard from, or named by another replica. */
  mentionedMs: number;
  /** The replica that others say is there, and when that was first heard. */
  named?: { readonly id: NodeId; readonly atMs: number };
  probedMs: number;
  isProbing: boolean;
  /** True if a search has passed it over since the latest outcome. */
  isSkipped: boolean;
}

/** True if the address seems to have no replica of this application. */
export const isRefusal = (outcome: Sighting['outcome']): boolean =>
  outcome === 'refused' || outcome === 'vacant' || outcome === 'foreign';

const isClosed = ({ outcome }: Sighting): boolean => outcome === 'refused' || outcome === 'vacant';

interface PeerTableOptions {
  readonly settings: Pick<FormationSettings, 'name' | 'address' | 'siblings'>;
  readonly environment: Pick<FormationEnvironment, 'lookUp' | 'probe'>;
  readonly nowMs: () => number;
  readonly announce: () => Announcement;
  /** True for an address at which the source of a cloned cluster may run. */
  readonly isAbandoned?: (address: Address) => boolean;
}

/** The addresses that a replica knows, from lookups and from its peers, and what runs there. */
export class PeerTable {
  readonly #options: PeerTableOptions;
  readonly #sightings = new Map<string, Sighting>();
  #lookedUpMs = -Infinity;
  #isLookingUp = false;
  #scannedMs = -Infinity;
  #turnMs = -Infinity;
  /** Why the latest lookup failed; undefined if it succeeded. */
  lookupProblem: string | undefined = 'the first lookup has not finished';
  /** Since when lookups have returned this replica's own address. */
  listedSinceMs: number | undefined;
  /** When the latest lookup that returned it was started. */
  ownListedMs = -Infinity;
  /** True if the latest answer had it. */
  isOwnListed = false;
  /** When a replica that belongs to a cluster was last heard. */
  clusterHeardMs = -Infinity;

  constructor(options: PeerTableOptions) {
    this.#options = options;
  }

  get sightings(): readonly Sighting[] {
    return [...this.#sightings.values()];
  }

  /** The announcements that are recent enough to act on. */
  get announcements(): readonly Announcement[] {
    const oldestMs = this.#options.nowMs() - FORMATION_LIMITS.announcementMs;
    const recent: Announcement[] = [];
    for (const { announcement, heardMs } of this.#sightings.values()) {
      if (announcement !== undefined && heardMs >= oldestMs) recent.push(announcement);
    }
    return recent;
  }

  /** True if so many replicas have been heard that they must not all probe each other. */
  get isCrowded(): boolean {
    const heard = this.sightings.filter(({ announcement }) => announcement !== undefined);
    return heard.length > FORMATION_LIMITS.searchedAtOnce;
  }

  /** False after `searchInTurn`, until `search` has an outcome for every address that it skipped. */
  get isComplete(): boolean {
    return !this.sightings.some(({ isSkipped }) => isSkipped);
  }

  /** True until a lookup has succeeded, and each of its addresses has been probed. */
  get isUnexplored(): boolean {
    const isOpen = ({ isListed, outcome }: Sighting): boolean => isListed && outcome === undefined;
    return this.lookupProblem !== undefined || this.sightings.some(isOpen);
  }

  /** The replicas that others have named on this machine, and whose ports were free after that. */
  get ended(): readonly NodeId[] {
    return this.sightings.flatMap(({ named, outcome, outcomeAskedMs }) =>
      named && outcome === 'vacant' && outcomeAskedMs > named.atMs ? named.id : [],
    );
  }

  at(address: Address): Sighting | undefined {
    return this.#sightings.get(addressText(address));
  }

  /** Starts a lookup, unless one was started in the last `intervalMs`. */
  lookUp(intervalMs: number): void {
    const { environment, nowMs } = this.#options;
    if (this.#isLookingUp || nowMs() - this.#lookedUpMs < intervalMs) return;
    this.#isLookingUp = true;
    this.#lookedUpMs = nowMs();
    environment.lookUp((result) => {
      this.#isLookingUp = false;
      this.lookupProblem = typeof result === 'string' ? result : undefined;
      if (typeof result !== 'string') this.#onListed(result);
    });
  }

  /** Probes `address`, unless that was done in the last `intervalMs`. */
  probe(address: Address, intervalMs: number): void {
    const { environment, nowMs, announce } = this.#options;
    const sighting = this.at(address) ?? this.mention(address);
    if (sighting === undefined || sighting.isProbing) return;
    if (nowMs() - sighting.probedMs < intervalMs) return;
    if (!this.#isOfThisCluster(sighting)) return;
    sighting.isProbing = true;
    sighting.probedMs = nowMs();
    environment.probe(sighting.address, announce(), (result) => this.#onResult(sighting, result));
  }

  #isOfThisCluster({ address, isListed, announcement }: Sighting): boolean {
    const { settings, isAbandoned } = this.#options;
    if (isListed || announcement !== undefined || isAbandoned?.(address) !== true) return true;
    if (settings.siblings?.some((it) => isSameAddress(it, address)) === true) return true;
    // No replica announces a leader at an abandoned address, and discovery may not list its port.
    return this.announcements.some(({ leader }) => leader && isSameAddress(leader, address));
  }

  /** Probes every address that it knows, and the further ports of hosts with several replicas. */
  search(intervalMs: number): void {
    this.#search(intervalMs, () => true);
  }

  /**
   * The search for a large cluster, where the handshakes of all with all would keep the voters from
   * electing. It probes one address in turn, and otherwise only those that promise news.
   *
   * @param linked the addresses of members to which the node is connected
   */
  searchInTurn(intervalMs: number, linked: ReadonlySet<string> = new Set()): void {
    const nowMs = this.#options.nowMs();
    const leaders = this.announcements.flatMap(({ leader }) => (leader ? addressText(leader) : []));
    const skipped = this.#search(intervalMs, ({ address, probedMs }) => {
      const text = addressText(address);
      return !linked.has(text) && (probedMs === -Infinity || leaders.includes(text));
    }).filter((it) => this.#isOfThisCluster(it));
    for (const sighting of skipped) {
      sighting.isSkipped = true;
      if (nowMs - sighting.outcomeAskedMs < FORMATION_LIMITS.announcementMs) continue;
      [sighting.outcome, sighting.failingSinceMs] = [undefined, undefined];
    }
    if (nowMs - this.#turnMs < FORMATION_LIMITS.searchMsMax) return;
    this.#turnMs = nowMs;
    const next = nextInTurn(skipped, this.#options.settings.address);
    if (next !== undefined) this.probe(next.address, intervalMs);
  }

  /** @returns the addresses that it has left out */
  #search(intervalMs: number, isWanted: (sighting: Sighting) => boolean): readonly Sighting[] {
    const { siblings = [] } = this.#options.settings;
    this.lookUp(intervalMs);
    for (const address of siblings) this.mention(address);
    const share = this.#sightings.size / FORMATION_LIMITS.searchedAtOnce;
    const eachMs = Math.max(intervalMs, Math.min(intervalMs * share, FORMATION_LIMITS.searchMsMax));
    const skipped: Sighting[] = [];
    for (const sighting of this.sightings) {
      // A replica that is still starting must be found soon, and its refusal costs no handshake.
      if (isClosed(sighting)) this.probe(sighting.address, intervalMs);
      else if (isWanted(sighting)) this.probe(sighting.address, eachMs);
      else skipped.push(sighting);
    }
    if (siblings.length > 0) this.#scanHosts(siblings.map(({ port }) => port));
    return skipped;
  }

  /** A reload can leave a host's listed port free. Only the ports that answer are recorded. */
  #scanHosts(ports: readonly number[]): void {
    const { environment, nowMs, announce } = this.#options;
    const refusing = this.sightings.filter((it) => it.isListed && it.outcome === 'refused');
    if (refusing.length === 0 || nowMs() - this.#scannedMs < FORMATION_LIMITS.watchMs) return;
    this.#scannedMs = nowMs();
    const request = announce();
    const addresses = ports.flatMap((port) => refusing.map((it) => ({ ...it.address, port })));
    for (const address of addresses.slice(0, FORMATION_LIMITS.addressesMax)) {
      environment.probe(address, request, (it) => typeof it === 'string' || this.hear(it));
    }
  }

  /** Records what a replica has said about itself and its peers. */
  hear(announcement: Announcement): void {
    if (announcement.name !== this.#options.settings.name) return;
    const sighting = this.mention(announcement);
    if (sighting === undefined) return;
    // The latest probe reached an earlier process, or none.
    if (sighting.announcement?.id !== announcement.id) sighting.outcome = undefined;
    sighting.announcement = announcement;
    sighting.failingSinceMs = undefined;
    sighting.heardMs = this.#options.nowMs();
    if (announcement.cluster !== undefined) this.clusterHeardMs = sighting.heardMs;
    for (const peer of announcement.peers) {
      const place = this.mention(peer);
      if (place && place.named?.id !== peer.id)
        place.named = { id: peer.id, atMs: sighting.heardMs };
    }
  }

  /** Adds an address. Returns undefined for this replica's own, and if the table is full. */
  mention({ host, port }: Address): Sighting | undefined {
    const address = { host, port };
    if (port === 0 || isSameAddress(address, this.#options.settings.address)) return undefined;
    const known = this.at(address);
    if (known === undefined && this.#sightings.size >= FORMATION_LIMITS.addressesMax) {
      return undefined;
    }
    const sighting = known ?? newSighting(address);
    sighting.mentionedMs = this.#options.nowMs();
    this.#sightings.set(addressText(address), sighting);
    return sighting;
  }

  /** Drops the addresses that nothing has referred to for a while. */
  prune(): void {
    const oldestMs = this.#options.nowMs() - FORMATION_LIMITS.unreachableMs;
    for (const [key, { mentionedMs }] of this.#sightings) {
      if (mentionedMs < oldestMs) this.#sightings.delete(key);
    }
  }

  #onListed(addresses: readonly Address[]): void {
    const { settings, nowMs } = this.#options;
    for (const sighting of this.#sightings.values()) sighting.isListed = false;
    for (const address of addresses) {
      const sighting = this.mention(address);
      if (sighting !== undefined) sighting.isListed = true;
    }
    // One DNS server of several may still give an older answer.
    const own = [settings.address, ...(settings.siblings ?? [])];
    this.isOwnListed = addresses.some((address) => own.some((it) => isSameAddress(address, it)));
    if (!this.isOwnListed) return;
    this.listedSinceMs ??= nowMs();
    this.ownListedMs = this.#lookedUpMs;
  }

  #onResult(sighting: Sighting, result: ProbeResult): void {
    const { settings, nowMs } = this.#options;
    sighting.isProbing = false;
    let outcome: Sighting['outcome'] = 'foreign';
    if (typeof result === 'string') outcome = result;
    else if (result.name === settings.name) {
      this.hear(result);
      // A replica that has several addresses counts once, at the one that it announces.
      if (isSameAddress(result, sighting.address)) outcome = 'answered';
    }
    if (isRefusal(outcome)) {
      // A replica has started there since this probe was sent.
      if (sighting.heardMs >= sighting.probedMs) return;
      sighting.announcement = undefined;
    }
    if (sighting.outcome !== outcome) sighting.outcomeSinceMs = nowMs();
    const isFailing = outcome === 'refused' || outcome === 'silent' || outcome === 'denied';
    sighting.failingSinceMs = isFailing ? (sighting.failingSinceMs ?? nowMs()) : undefined;
    sighting.outcome = outcome;
    sighting.isSkipped = false;
    sighting.outcomeAskedMs = sighting.probedMs;
  }
}

/** The one probed longest ago. Each replica begins after its own address, which spreads the load. */
function nextInTurn(sightings: readonly Sighting[], own: Address): Sighting | undefined {
  const keyOf = ({ address }: Sighting): string =>
    `${addressText(address) > addressText(own) ? 0 : 1}${addressText(address)}`;
  const oldestMs = Math.min(...sightings.map(({ probedMs }) => probedMs));
  return sightings
    .filter(({ probedMs }) => probedMs === oldestMs)
    .sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))[0];
}

function newSighting(address: Address): Sighting {
  return {
    address,
    isListed: false,
    outcome: undefined,
    outcomeSinceMs: 0,
    failingSinceMs: undefined,
    outcomeAskedMs: 0,
    announcement: undefined,
    heardMs: -Infinity,
    mentionedMs: 0,
    probedMs: -Infinity,
    isProbing: false,
    isSkipped: false,
  };
}
