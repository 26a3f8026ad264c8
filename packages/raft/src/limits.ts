import { assert } from './assert.ts';
import type { RaftConfig } from './types.ts';

/** Largest node id: it is sent as an unsigned 32-bit number. */
export const NODE_ID_MAX = 0xffff_ffff;

/** Members (voters of both sides and learners together) that one membership may name. */
export const MEMBERS_MAX = 1024;

/** Largest context that the runtime may store in a membership. */
export const MEMBERSHIP_CONTEXT_BYTES_MAX = 256 * 1024;

/**
 * Terms per block: one election term, and 15 that can be handed over without a vote. Must be the
 * same on all nodes.
 */
export const TERMS_PER_ELECTION = 16;

/** Higher terms from peers are refused, so that later terms stay exact. */
export const TERM_MAX = Number.MAX_SAFE_INTEGER - 2 ** 20;

/** Read requests that the leader holds. Further ones are dropped, as if there were no leader. */
export const READS_PENDING_MAX = 65_536;

/** Bytes of entry data read at once while the log is scanned for memberships at startup. */
export const SCAN_BYTES_MAX = 1 << 20;

/** Share of electionTicksMin that a lease leaves unused, to allow for clock drift. */
const LEASE_MARGIN_FRACTION = 0.25;
/** Ticks are not synchronized between nodes, which can cost up to one tick on each side. */
const LEASE_MARGIN_TICKS_MIN = 2;

/** Share of a promise that a lease on demand uses: one clock may run twice as fast as another. */
export const DEMAND_LEASE_FRACTION = 0.5;

/**
 * Ticks for which a heartbeat round that a quorum answered lets the leader serve reads locally
 * (dissertation 6.4.1). Shorter than the followers' promise, electionTicksMin, by the margin above.
 */
export function leaseTicks(electionTicksMin: number): number {
  const margin = Math.ceil(electionTicksMin * LEASE_MARGIN_FRACTION);
  return electionTicksMin - Math.max(LEASE_MARGIN_TICKS_MIN, margin);
}

/** Asserts the relations between the settings. */
export function checkConfig(config: RaftConfig): void {
  assert(isNodeId(config.id), 'id is a node id');
  assert(isPositive(config.heartbeatTicks), 'heartbeatTicks >= 1');
  assert(isPositive(config.electionTicksSpread), 'electionTicksSpread >= 1');
  assert(Number.isSafeInteger(config.electionTicksMin), 'electionTicksMin is an integer');
  assert(config.electionTicksMin > config.heartbeatTicks, 'electionTicksMin > heartbeatTicks');
  assert(isPositive(config.appendBytesMax), 'appendBytesMax >= 1');
  assert(isPositive(config.inflightMessagesMax), 'inflightMessagesMax >= 1');
  assert(config.inflightBytesMax >= config.appendBytesMax, 'inflightBytesMax >= appendBytesMax');
  assert(isPositive(config.uncommittedBytesMax), 'uncommittedBytesMax >= 1');
  assert(isPositive(config.committedBytesMax), 'committedBytesMax >= 1');
  if (config.leaseReads) {
    assert(config.demandLeases === undefined, 'a node has one kind of lease');
    const lease = leaseTicks(config.electionTicksMin);
    assert(lease > config.heartbeatTicks, 'a lease outlives the time between two heartbeats');
  }
  for (const priority of config.priorities.values()) {
    assert(Number.isSafeInteger(priority) && priority >= 0, 'a priority is an integer >= 0');
  }
}

/** True for an integer from 1 to NODE_ID_MAX. */
export function isNodeId(id: number): boolean {
  return Number.isSafeInteger(id) && id >= 1 && id <= NODE_ID_MAX;
}

function isPositive(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 1;
}
