/** Internals that the simulator needs to replace threads and sockets, or that tests break. */
export { CommandAdmission } from './forwarding/command-admission.ts';
export { initialMembershipOf } from './membership/initial-membership.ts';
export { committedMessage } from './channel/committed-batch.ts';
export { BufferPool } from './channel/buffer-pool.ts';
export type { ToConsensus, ToService } from './messages.ts';
export type { ChannelHandlers, ConsensusChannel } from './channel/consensus-channel.ts';
export { ByteWriter } from './wire/bytes.ts';
export { FrameSplitter, writeFrame } from './wire/frame.ts';
export {
  commonVersion,
  PEER_PROTOCOL,
  type PeerProtocol,
  readHello,
  writeHello,
} from './wire/handshake.ts';
export { readMessage, writeMessage } from './wire/message-codec.ts';
export { encodeMembers } from './membership/members-codec.ts';
export { EMBEDDING_LIMITS } from './embedding/limits.ts';
export { StateMachineService } from './state-machine-service.ts';
export { GroupHost } from './groups/consensus/group-host.ts';
export type { HostedGroup, HostedGroupOptions } from './groups/consensus/hosted-group.ts';
export { raftConfig } from './channel/raft-config.ts';
export { GroupReconciler } from './groups/service/group-reconciler.ts';
export { membersOfGroup } from './groups/service/group-plans.ts';
export type { GroupControl } from './groups/control-messages.ts';
export { RoutedTransport, type RoutedTransportOptions } from './routing/routed-transport.ts';
export { NO_COUNTS } from './work/no-counts.ts';
export { withFields } from './membership/members-codec.ts';
export { StateDirectory } from './durable/state-directory.ts';
