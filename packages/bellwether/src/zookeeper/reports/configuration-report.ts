import { serverIdOf } from '../../common/server-id.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { Inspection } from './inspection.ts';

/** One key of the configuration, as `conf` names it. */
export type ConfigurationEntry = readonly [key: string, value: string | number];

/** The output of `conf`. */
export function configuration(inspection: Inspection): readonly ConfigurationEntry[] {
  const { settings } = inspection;
  const { nodeId, client, session, limits, timing, dataDir, dataLogDir } = settings;
  const { dataBytes, logBytes } = inspection.directorySizes();
  return [
    ['clientPort', client.port ?? -1],
    ['secureClientPort', settings.security?.clients?.listen?.port ?? -1],
    ['dataDir', dataDir],
    ['dataDirSize', dataBytes],
    ['dataLogDir', dataLogDir ?? dataDir],
    ['dataLogSize', logBytes],
    ['tickTime', timing.tickMs],
    ['maxClientCnxns', limits.connectionsPerAddressMax],
    ['minSessionTimeout', session.timeoutMsMin],
    ['maxSessionTimeout', session.timeoutMsMax],
    ['clientPortListenBacklog', SERVER_LIMITS.listenBacklog],
    ['serverId', serverIdOf(nodeId)],
  ];
}

/**
 * The ensemble's part of `conf`; empty for a standalone node. The election timeout in ticks takes
 * the place of ZooKeeper's initLimit and syncLimit.
 */
export function quorumConfiguration(inspection: Inspection): readonly ConfigurationEntry[] {
  const { nodeId, timing } = inspection.settings;
  const { members } = inspection;
  const own = members.find((member) => member.id === nodeId);
  if (members.length < 2 || own === undefined) return [];
  return [
    ['initLimit', timing.electionTicksMin],
    ['syncLimit', timing.electionTicksMin],
    ['electionAlg', 3],
    ['electionPort', own.electionPort ?? own.port],
    ['quorumPort', own.port],
    ['peerType', own.role === 'learner' ? 1 : 0],
  ];
}
