import { type Given, withDefaults } from '@bellwether/basics';
import type { ConsensusOptions } from '../shared/consensus-options.ts';
import { newIncarnation } from '../shared/incarnation.ts';
import type { OnEvent } from '../shared/log-note.ts';
import { DEFAULT_RETENTION, type LogRetention } from '../shared/retention.ts';
import type { ConsensusChannel } from './channel/consensus-channel.ts';
import { ConsensusClient } from './channel/consensus-client.ts';
import { WorkerChannel } from './channel/worker-channel.ts';
import { GroupChannels } from './groups/group-channels.ts';
import type { NodeSettings } from './node-settings.ts';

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

/** NodeSettings in which an undefined value stands for the default. */
export interface GivenSettings extends Given<Omit<NodeSettings, 'retention'>> {
  readonly dataDir: string;
  readonly retention?: Given<LogRetention> | undefined;
}

/** The options for one run of a node. @param own those that the product decides */
export function consensusOptionsFor(
  settings: GivenSettings,
  own: Omit<ConsensusOptions, 'dataDirectory' | 'incarnation'>,
): ConsensusOptions {
  return {
    dataDirectory: settings.dataDir,
    logDirectory: settings.dataLogDir,
    removeDeadAfterMs: settings.removeDeadAfterMs,
    replaceDeadAfterMs: settings.replaceDeadAfterMs,
    zone: settings.zone,
    selfRepair: settings.selfRepair,
    placement: settings.placement,
    scrub: settings.scrub,
    hasWitness: settings.witness !== undefined,
    retention: withDefaults(DEFAULT_RETENTION, settings.retention ?? {}),
    incarnation: newIncarnation(),
    ...own,
  };
}
