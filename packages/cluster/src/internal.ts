/**
 * Exports for Bellwether's other packages, mainly the interface between the consensus and its
 * service. They may change in any release.
 *
 * @internal
 */
export * from './index.ts';
export * from './library/app-group.ts';
export * from './library/backup/index.ts';
export * from './library/index.ts';
export { managedNodeOf } from './library/library-start.ts';
export * from './library/machine-groups.ts';
export {
  checkOptions,
  checkRemovedOptions,
  CLUSTER_OPTIONS,
  FIRST_ELECTION_RULE,
} from './library/options-check.ts';
export { completeTiming } from './library/options.ts';
export { checkCall, withSteps, withTimeout } from './service/call-timeout.ts';
export { startConsensusAhead } from './service/channel/consensus-child.ts';
export type { MakeConsensus } from './service/channel/consensus-client.ts';
export { ConsensusClient } from './service/channel/consensus-client.ts';
export { ProcessChannel } from './service/channel/process-channel.ts';
export { WorkerChannel } from './service/channel/worker-channel.ts';
export {
  DISCOVERY_OPTIONS,
  problemsInDiscovery,
  replicaTlsOf,
  secretOptionsOf,
  secretsOf,
} from './service/formation/discovery-options.ts';
export { isExposed } from './service/plaintext.ts';
export * from './service/formation/index.ts';
export { Catalogue, livesOn, moveCommand, OTHER_NODES } from './service/groups/catalogue.ts';
export type {
  CatalogueCommand,
  GroupKind,
  GroupPlan,
  GroupRecord,
} from './service/groups/catalogue.ts';
export * from './service/groups/group-changes.ts';
export { GroupChannels } from './service/groups/group-channels.ts';
export { GroupKeeper } from './service/groups/group-keeper.ts';
export * from './service/groups/group-plans.ts';
export { ComparisonFile } from './service/comparison-file.ts';
export { isOfKind, JSON_KINDS, jsonInMessage, jsonMessage } from './service/json-message.ts';
export * from './service/node-consensus.ts';
export * from './service/node-options.ts';
export { flushDirectory } from './service/state-directory.ts';
export { packEntries, PackedBatch } from './shared/channel/committed-batch.ts';
export { exitWithoutTerminal } from './shared/channel/lost-terminal.ts';
export { residentBytes } from './shared/channel/resident-bytes.ts';
export {
  collectAll,
  keepThreadsSmall,
  keepYoungSize,
  YoungCollector,
} from './shared/channel/young-collector.ts';
export { threadOptions } from './shared/channel/thread-options.ts';
export { systemClock } from './shared/clock.ts';
export type { Clock } from './shared/clock.ts';
export * from './shared/command.ts';
export type { ConsensusOptions } from './shared/consensus-options.ts';
export { DETECTOR_LIMITS, silenceBoundsFor } from './shared/detection/limits.ts';
export type { DetectionTiming } from './shared/detection/limits.ts';
export { commitAllowanceMs, isFit, stallOf, type Stall } from './shared/detection/stall.ts';
export type { PeerVitals, Vitals } from './shared/detection/vitals.ts';
export { DURATION_BOUNDS_MS } from './shared/failover/duration-histogram.ts';
export type { DurationCounts } from './shared/failover/duration-histogram.ts';
export { NO_FAILOVERS, withFailover } from './shared/failover/failover-history.ts';
export { FAILOVER_PHASES } from './shared/failover/failover.ts';
export type * from './shared/failover/failover.ts';
export { GROUP_LIMITS } from './shared/groups/limits.ts';
export { newIncarnation } from './shared/incarnation.ts';
export { processNowMs, SharedHold } from './shared/leader-hold.ts';
export type { LeaseRequest } from './shared/messages.ts';
export { LEASE_LIMITS } from './shared/leases/lease-rules.ts';
export { LIMITS } from './shared/limits.ts';
export type * from './shared/log-note.ts';
export * from './shared/membership/group-quorums.ts';
export { membersInEntry } from './shared/membership/members-codec.ts';
export { editedMembers, type MembersState } from './shared/membership/members-edit.ts';
export type * from './shared/membership/members.ts';
export { allVoters, participants } from './shared/membership/members.ts';
export { isZone, ZONE_RULE } from './shared/membership/zones.ts';
export { DEFAULT_SCRUB, REPAIR_LIMITS } from './shared/repair/limits.ts';
export { missingCopyOf, missingVoteOf } from './shared/repair/missing-copy.ts';
export {
  diskOutageOf,
  hasStuckDisk,
  lacksWorkingDisks,
  ownDiskOutageOf,
} from './shared/repair/stuck-disks.ts';
export type { RepairCounts } from './shared/repair/repair-log.ts';
export type * from './shared/service.ts';
export { decodePreamble, encodePreamble } from './shared/snapshot-preamble.ts';
export type * from './shared/state-machine.ts';
export { asInput } from './shared/transport/input.ts';
export { MaterialWatch } from './shared/transport/material-watch.ts';
export { createPartitionTable, type PartitionTable } from './shared/transport/partition-table.ts';
export type { SecurityOptions } from './shared/transport/peer-security.ts';
export {
  SecureSocketError,
  SecureSockets,
  type SecureSocketFailure,
} from './shared/transport/secure-socket.ts';
export { problemsInSecrets } from './shared/transport/shared-secret.ts';
export { DirectOutput, readDirectly, readIntoSharedBuffer } from './shared/transport/shortcuts.ts';
export { silenceOf } from './service/channel/silence-watch.ts';
export { exitPromptly } from './shared/channel/exit-promptly.ts';
export { otherNodeIn } from './shared/transport/other-node.ts';
export { listenOnName } from './shared/transport/own-name.ts';
export { OutwardPort } from './shared/transport/outward-port.ts';
export type { ListenAddress } from './shared/transport/transport.ts';
export type * from './shared/transport/transport.ts';
export type { PeerHistories } from './shared/transport/transport.ts';
export type { ForwardCommands, PeerMessage, ServiceMessage } from './shared/wire/peer-message.ts';
export type { ConsensusWork, MeasuredPeer } from './shared/work/consensus-work.ts';
export {
  followLinks,
  isDiskFull,
  isOutOfDescriptors,
  PRIVATE_FILE,
  RealFileSystem,
} from '@bellwether/storage';
export { keeperOfFixedMembers } from './service/witness/fixed-members.ts';
export { parseRecord, type WitnessRecord } from './service/witness/record.ts';
export type { WitnessPort } from './service/witness/record-client.ts';
export {
  problemsInWitness,
  problemsInWitnessValue,
  witnessOf,
} from './service/witness/witness-option.ts';
export { portOf } from './service/witness/witness-port.ts';
export { WITNESS_LIMITS } from './shared/witness/limits.ts';
export * from './library/app-outbox.ts';
export { requireNodeJs } from './service/node-runtime.ts';
export { databaseFactsOf } from './library/database-facts.ts';
export type { Fence } from './shared/fence.ts';
