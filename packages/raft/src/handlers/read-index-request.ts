import type { ReadIndexRequest } from '../messages.ts';
import type { RaftState } from '../raft-state.ts';
import { requestRead } from '../read-index.ts';

/** A follower asks on behalf of its clients. A former leader drops it, and the follower retries. */
export function handleReadIndexRequest(state: RaftState, message: ReadIndexRequest): void {
  if (!state.isLeader) return;
  const { requestId, from, basis } = message;
  requestRead(state, { requestId, from, basis });
}
