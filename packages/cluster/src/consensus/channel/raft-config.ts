import type { RaftConfig } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import { initialMembershipOf } from '../../shared/membership/initial-membership.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';

export function raftConfig(
  options: Pick<ConsensusOptions, 'id' | 'members' | 'start' | 'timing' | 'leaseReads'>,
): RaftConfig {
  const { timing, members } = options;
  return {
    id: options.id,
    initialMembership: initialMembershipOf(members, options.start),
    heartbeatTicks: timing.heartbeatTicks,
    electionTicksMin: timing.electionTicksMin,
    electionTicksSpread: timing.electionTicksSpread,
    appendBytesMax: LIMITS.appendBytesMax,
    inflightMessagesMax: LIMITS.inflightMessagesMax,
    inflightBytesMax: LIMITS.inflightBytesMax,
    uncommittedBytesMax: LIMITS.uncommittedBytesMax,
    committedBytesMax: LIMITS.committedBytesMax,
    leaseReads: options.leaseReads === true,
    commitsItself: true,
    priorities: new Map(members.map(({ id, priority }) => [id, priority ?? 1])),
  };
}
