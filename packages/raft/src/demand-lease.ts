/*
 * Leases for a node that gets no ticks while it is healthy. They are measured on a clock, and exist
 * only while reads ask for them. docs/internals/groups.md has the argument.
 *
 * A follower decides how long it promises, and says so in its response. So the nodes need not agree
 * on any setting: a follower that promises nothing only keeps the leader from having a lease.
 */
import { DEMAND_LEASE_FRACTION } from './limits.ts';
import type { RaftState } from './raft-state.ts';

/** A read could use a lease. One that is half over is renewed, so that steady reads never wait. */
export function wantLease(state: RaftState): void {
  const leases = state.config.demandLeases;
  if (leases === undefined) return;
  const leaseMs = leases.promiseMs * DEMAND_LEASE_FRACTION;
  if (leases.nowMs() - state.leaseAskedMs < leaseMs / 2) return;
  state.isLeaseWanted = true;
  if (holdsDemandLease(state)) state.roundDue = true;
}

/** Returns the leader's time if the round that starts now asks for promises. */
export function askForLease(state: RaftState): number | undefined {
  const leases = state.config.demandLeases;
  if (leases === undefined || !state.isLeaseWanted) return undefined;
  state.isLeaseWanted = false;
  state.leaseAskedMs = leases.nowMs();
  // A leader grants no vote, and its lease ends when it steps down.
  if (state.tracker.self !== undefined) state.tracker.self.leaseEndMs = Infinity;
  return state.leaseAskedMs;
}

/**
 * Promises not to vote. Returns the time on the leader's clock until which it may rely on that. A
 * node with an empty disk promises nothing, because after a restart it would look like a new one.
 */
export function promiseLease(state: RaftState, askedMs: number | undefined): number | undefined {
  const leases = state.config.demandLeases;
  if (leases === undefined || askedMs === undefined) return undefined;
  if (state.log.persistedIndex === 0 || state.amnesia !== undefined) return undefined;
  state.startPromise();
  return askedMs + leases.promiseMs * DEMAND_LEASE_FRACTION;
}

/**
 * True if a quorum of the present members is still bound by its promises. A leader that is removing
 * itself holds no lease, which lets a sole voter elect itself at once after a restart.
 */
export function holdsDemandLease({ id, config, tracker, membership }: RaftState): boolean {
  const leases = config.demandLeases;
  if (leases === undefined || !membership.voters.includes(id)) return false;
  return leases.nowMs() < tracker.quorumLeaseEndMs();
}
