import type { PeerTls } from '@bellwether/cluster';
import {
  ConsensusClient,
  type ConsensusOptions,
  GroupChannels,
  type OnEvent,
  ProcessChannel,
  WorkerChannel,
} from '@bellwether/cluster/internal';
import { createLogger } from '../common/log/logger.ts';
import { serverIdOf } from '../common/server-id.ts';
import { consensusOptionsOf } from './consensus-options.ts';
import { consensusLines } from './log/consensus-lines.ts';
import type { NodeConfig } from './node-config.ts';

/** The service's client of the consensus, with the parts that named groups share. */
export interface NodeConsensus {
  readonly consensus: ConsensusClient;
  readonly consensusOptions: ConsensusOptions;
  readonly channels: GroupChannels;
}

/** Returns a consensus that has not been started. @param onEvent also receives each logged event */
export function consensusOf(
  config: NodeConfig,
  consensusAs: 'process' | 'thread',
  tls: PeerTls | undefined,
  onEvent: OnEvent,
): NodeConsensus {
  const write = consensusLines(createLogger(config.log, 'consensus'), serverIdOf(config.nodeId));
  const options = consensusOptionsOf(config, tls);
  const channel =
    consensusAs === 'thread' ? new WorkerChannel(options) : new ProcessChannel(options);
  const channels = new GroupChannels(channel);
  const consensus = new ConsensusClient(
    options,
    (text, note) => {
      write(text, note);
      onEvent(text, note);
    },
    channels,
  );
  return { consensus, consensusOptions: options, channels };
}
