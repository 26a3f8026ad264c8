import { decodeMembership } from './membership-codec.ts';
import type { RaftState } from './raft-state.ts';
import type { Entry, EntryKind, Membership } from './types.ts';
import { assert } from './assert.ts';

/** Appends a new entry on the leader. It is sent with the next Ready. */
export function appendOwn(state: RaftState, kind: EntryKind, data: Uint8Array): Entry {
  const { log } = state;
  assert(state.isLeader, 'only a leader appends on its own');
  const entry: Entry = { index: log.lastIndex + 1, term: state.term, kind, data };
  log.append(entry);
  state.uncommittedBytes += data.length;
  state.appendedBytes += data.length;
  state.appendsDue = true;
  if (kind === 'membership') followMembership(state, entry);
  return entry;
}

/** Appends the leader's entries on a follower. They must have been validated. */
export function appendReceived(state: RaftState, entries: readonly Entry[], from: number): void {
  for (let i = from; i < entries.length; i += 1) {
    const entry = entries[i] as Entry;
    state.log.append(entry);
    if (entry.kind === 'membership') followMembership(state, entry);
  }
}

/** Drops the entries from `from` on, which conflict with the leader's (Raft section 5.3). */
export function truncate(state: RaftState, from: number): void {
  state.log.truncateSuffix(from);
  state.memberships.truncateSuffix(from);
}

/** A membership takes effect as soon as it is in the log (Raft section 6). */
function followMembership(state: RaftState, entry: Entry): void {
  const membership = readMembership(entry);
  assert(membership !== undefined, 'memberships are checked before they are appended');
  state.memberships.truncatePrefix(state.log.firstIndex - 1);
  state.memberships.append(entry.index, membership);
  if (state.isLeader) state.tracker.follow(membership, entry.index, state.ticks);
}

/** The membership in `entry`; undefined if its data is malformed. */
export function readMembership(entry: Entry): Membership | undefined {
  const decoding = decodeMembership(entry.data);
  return decoding.outcome === 'decoded' ? decoding.membership : undefined;
}
