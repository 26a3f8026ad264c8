import type { NodeId, RaftConfig } from '@bellwether/raft';

export function raftConfig(id: NodeId, voters: readonly NodeId[]): RaftConfig {
  return {
    id,
    heartbeatTicks: 5,
    electionTicksMin: 100,
    electionTicksSpread: 50,
    appendBytesMax: 1024,
    inflightMessagesMax: 8,
    inflightBytesMax: 8192,
    uncommittedBytesMax: 8192,
    committedBytesMax: 8192,
    leaseReads: false,
    initialMembership: { voters, votersOutgoing: [], learners: [] },
    priorities: new Map(),
  };
}
