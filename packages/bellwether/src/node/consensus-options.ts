import { withDefaults } from '@bellwether/basics';
import { DEFAULT_RETENTION, type PeerTls } from '@bellwether/cluster';
import {
  type ConsensusOptions,
  type ListenAddress,
  newIncarnation,
} from '@bellwether/cluster/internal';
import { consensusMemberOf } from './members/member-note.ts';
import { HISTORY_DEFAULT, type NodeConfig, type PeerListenConfig } from './node-config.ts';

const listenOnOf = ({ address, port, need }: PeerListenConfig): ListenAddress => ({
  host: address,
  port,
  ...(need === undefined ? {} : { need }),
});

export function consensusOptionsOf(config: NodeConfig, tls: PeerTls | undefined): ConsensusOptions {
  const { nodeId, clusterId, peerListen, timing, dataDir } = config;
  return {
    id: nodeId,
    clusterId,
    start: config.start,
    firstElection: config.discovery === undefined ? config.firstElection : 'all',
    emptyVoter: config.discovery?.emptyVoter,
    removeDeadAfterMs: config.removeDeadAfterMs,
    replaceDeadAfterMs: config.replaceDeadAfterMs,
    zone: config.zone,
    selfRepair: config.selfRepair,
    placement: config.placement,
    scrub: config.scrub,
    members: config.members.map(consensusMemberOf),
    listenOn: peerListen && listenOnOf(peerListen),
    dataDirectory: dataDir,
    logDirectory: config.dataLogDir,
    incarnation: newIncarnation(),
    timing,
    retention: withDefaults(DEFAULT_RETENTION, config.retention ?? {}),
    history: withDefaults(HISTORY_DEFAULT, config.history ?? {}),
    tls,
    snapshotsWhenQuiet: true,
  };
}
