import type { Leadership } from '@bellwether/cluster';
import type { Role } from '@bellwether/raft';
import type { Logger } from '../../common/log/logger.ts';

/**
 * A line for each change of leadership. A node without a leader asks for an election many times a
 * second, and is refused as often: that is one line, and not all that there is in the log.
 */
export class LeadershipLog {
  readonly #log: Logger;
  #last = '';

  constructor(log: Logger) {
    this.#log = log;
  }

  /** @param leadership with the leader's server id */
  note({ role, term, leaderId, isServing }: Leadership): void {
    const isAsking = role === 'follower' || role === 'preCandidate';
    const seen = `${isAsking ? 'follower' : role} ${term} ${leaderId} ${isServing}`;
    if (seen === this.#last) return;
    this.#last = seen;
    const fields = { role, term, leader: leaderId, serving: isServing };
    this.#log.event('leadership', `leadership: ${whoLeads(role, leaderId, isServing)}`, fields);
  }
}

function whoLeads(role: Role, leaderId: number, isServing: boolean): string {
  if (role === 'leader') return 'this node is the leader';
  return isServing ? `node ${leaderId} is the leader` : 'waiting for a leader';
}
