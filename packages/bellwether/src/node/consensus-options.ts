import { withDefaults } from '@bellwether/basics';
import type { PeerTls } from '@bellwether/cluster';
import {
  type ConsensusOptions,
  consensusOptionsFor,
  HISTORY_DEFAULT,
  type ListenAddress,
  secretOptionsOf,
} from '@bellwether/cluster/internal';
import { consensusMemberOf } from './members/member-note.ts';
import type { NodeConfig, PeerListenConfig } from './node-config.ts';

const listenOnOf = ({ address, port, need }: PeerListenConfig): ListenAddress => ({
  host: address,
  port,
  ...(need === undefined ? {} : { need }),
});

export function consensusOptionsOf(config: NodeConfig, tls: PeerTls | undefined): ConsensusOptions {
  const { nodeId, clusterId, peerListen, timing, discovery } = config;
  return consensusOptionsFor(config, {
    id: nodeId,
    clusterId,
    start: config.start,
    emptyVoter: discovery?.emptyVoter,
    members: config.members.map(consensusMemberOf),
    listenOn: peerListen && listenOnOf(peerListen),
    timing,
    history: withDefaults(HISTORY_DEFAULT, config.history ?? {}),
    tls,
    ...secretOptionsOf(config),
    snapshotsWhenQuiet: true,
  });
}
