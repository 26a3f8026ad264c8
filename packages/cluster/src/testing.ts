/** Internals that the simulator needs to replace threads and sockets, or that tests break. */
export { CommandAdmission } from './consensus/forwarding/command-admission.ts';
export { initialMembershipOf } from './shared/membership/initial-membership.ts';
export { committedMessage } from './shared/channel/committed-batch.ts';
export { BufferPool } from './shared/channel/buffer-pool.ts';
export type { ToConsensus, ToService } from './shared/messages.ts';
export type { ChannelHandlers, ConsensusChannel } from './service/channel/consensus-channel.ts';
export { ByteWriter } from './shared/wire/bytes.ts';
export { FrameSplitter, writeFrame } from './shared/wire/frame.ts';
export {
  commonVersion,
  PEER_PROTOCOL,
  type PeerProtocol,
  readHello,
  writeHello,
} from './shared/wire/handshake.ts';
export { readMessage, writeMessage } from './shared/wire/message-codec.ts';
export { encodeMembers } from './shared/membership/members-codec.ts';
export { EMBEDDING_LIMITS } from './shared/embedding/limits.ts';
export { StateMachineService } from './library/state-machine-service.ts';
export { GroupHost } from './consensus/groups/group-host.ts';
export type { HostedGroup, HostedGroupOptions } from './consensus/groups/hosted-group.ts';
export { raftConfig } from './consensus/channel/raft-config.ts';
export { GroupReconciler } from './service/groups/group-reconciler.ts';
export { foundersAmong, membersOfGroup } from './service/groups/group-plans.ts';
export type { GroupControl } from './shared/groups/control-messages.ts';
export {
  RoutedTransport,
  type RoutedTransportOptions,
} from './consensus/routing/routed-transport.ts';
export { NO_COUNTS } from './shared/work/no-counts.ts';
export { withFields } from './shared/membership/members-codec.ts';
export { StateDirectory } from './service/state-directory.ts';
export { ConsensusDriver } from './consensus/driver/driver.ts';
export type { ConnectingDriver, DriverOptions } from './consensus/driver/driver-options.ts';
export type { ServicePort } from './consensus/driver/service-port.ts';
export { identityStoreOf } from './consensus/history/node-history.ts';
export type { HistoryOptions } from './consensus/history/history.ts';
export { statusOf } from './consensus/driver/status.ts';
export { stampOf } from './shared/witness/claims.ts';
export { StatusPace } from './consensus/channel/status-pace.ts';
