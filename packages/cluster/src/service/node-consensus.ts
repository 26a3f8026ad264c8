import type { ConsensusOptions } from '../shared/consensus-options.ts';
import type { OnEvent } from '../shared/log-note.ts';
import type { ConsensusChannel } from './channel/consensus-channel.ts';
import { ConsensusClient } from './channel/consensus-client.ts';
import { WorkerChannel } from './channel/worker-channel.ts';
import { GroupChannels } from './groups/group-channels.ts';

/** The service's end of a node's consensus: the default group's, and what named groups share. */
export interface NodeConsensus {
  readonly consensus: ConsensusClient;
  readonly consensusOptions: ConsensusOptions;
  readonly channels: GroupChannels;
}

/** Returns a consensus that has not been started. @param channel default: a worker thread */
export function nodeConsensus(
  consensusOptions: ConsensusOptions,
  onEvent: OnEvent,
  channel: ConsensusChannel = new WorkerChannel(consensusOptions),
): NodeConsensus {
  const channels = new GroupChannels(channel);
  const consensus = new ConsensusClient(consensusOptions, onEvent, channels);
  return { consensus, consensusOptions, channels };
}
