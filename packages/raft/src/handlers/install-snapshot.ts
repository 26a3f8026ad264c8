import { isWellFormed } from '../membership.ts';
import type { InstallSnapshot } from '../messages.ts';
import type { RaftState } from '../raft-state.ts';
import { acceptLeader } from './leader-contact.ts';

/** The leader's snapshot is durable here, and the log restarts after it (Raft section 7). */
export function handleInstallSnapshot(state: RaftState, message: InstallSnapshot): void {
  const { snapshot } = message;
  if (snapshot.term > message.term || !isWellFormed(snapshot.membership)) return;
  if (!acceptLeader(state, message.from)) return;
  const { log, memberships } = state;
  if (snapshot.index > log.commitIndex) {
    if (log.has(snapshot)) {
      // The log already has these entries, so they only need to be committed.
      log.commitTo(snapshot.index);
    } else {
      log.restart(snapshot);
      memberships.restart(snapshot.index, snapshot.membership);
    }
  }
  state.outbox.acknowledge(state.id, message.from, state.term, log.commitIndex);
}
