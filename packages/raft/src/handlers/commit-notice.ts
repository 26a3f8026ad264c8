import { commitFlushed } from '../follower-commit.ts';
import type { CommitNotice } from '../messages.ts';
import type { RaftState } from '../raft-state.ts';
import { acceptLeader } from './leader-contact.ts';

/**
 * Advances the commit index (Raft section 5.3), but not beyond `matchedIndex`: later entries may be
 * left over from an older leader.
 */
export function handleCommitNotice(state: RaftState, message: CommitNotice): void {
  if (!acceptLeader(state, message.from)) return;
  state.log.commitTo(Math.min(message.commit, state.matchedIndex));
  state.leaderFlushedIndex = Math.max(state.leaderFlushedIndex, message.flushed ?? 0);
  commitFlushed(state);
}
