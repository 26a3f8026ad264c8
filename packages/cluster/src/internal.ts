/**
 * Exports for Bellwether's other packages, mainly the interface between the consensus and its
 * service. They may change in any release.
 *
 * @internal
 */
export { residentBytes } from './channel/resident-bytes.ts';
export { Cluster } from './cluster.ts';
export type { PendingWork } from './cluster.ts';
export type { ReadOptions } from './embedding/calls.ts';
export type { ClusterEvents } from './embedding/notifier.ts';
export type { MakeConsensus } from './embedding/assembly.ts';
export { newIncarnation } from './incarnation.ts';
export {
  jsonCodec,
  jsonRestore,
  jsonSnapshot,
  valueCodec,
  valueRestore,
  valueSnapshot,
} from './embedding/codecs.ts';
export type { LeaderTerm } from './embedding/leader-term.ts';
export type { CallOptions } from './embedding/call-timeout.ts';
export type { NodeOptions, ReportedMembers } from './embedding/server-names.ts';
export type { Divergence } from './embedding/replica-comparison.ts';
export type { ClusterOptions, EmbeddingLimits } from './options.ts';
export { DETECTOR_LIMITS, silenceBoundsFor } from './detection/limits.ts';
export type { DetectionTiming } from './detection/limits.ts';
export type { PeerVitals, Vitals } from './detection/vitals.ts';
export { systemClock } from './clock.ts';
export type { Clock } from './clock.ts';
export * from './command.ts';
export { commitAllowanceMs, isFit, stallOf, type Stall } from './detection/stall.ts';
export { ConsensusDriver } from './driver/driver.ts';
export type { ConnectingDriver, DriverOptions } from './driver/driver-options.ts';
export { decodePreamble, encodePreamble } from './driver/snapshot-preamble.ts';
export type { ServicePort } from './driver/service-port.ts';
export { DEFAULT_RETENTION } from './driver/snapshot-taker.ts';
export type { LogRetention } from './driver/snapshot-taker.ts';
export { ClusterError, CommandRejected, isClusterError, StateDamaged } from './errors.ts';
export type {
  ClusterErrorCode,
  ClusterErrorDetails,
  CommonErrorCode,
  FailedEntry,
} from './errors.ts';
export { DURATION_BOUNDS_MS } from './failover/duration-histogram.ts';
export type { DurationCounts } from './failover/duration-histogram.ts';
export { FAILOVER_PHASES } from './failover/failover.ts';
export type * from './failover/failover.ts';
export { NO_FAILOVERS, withFailover } from './failover/failover-history.ts';
export type { FailoverReport } from './failover/failover-history.ts';
export { ClusterHost } from './groups/cluster-host.ts';
export type { GroupInfo, GroupOptions, HostEvents, HostOptions } from './groups/host-options.ts';
export { GROUP_LIMITS } from './groups/limits.ts';
export type { Placement } from './consensus-options.ts';
export { Catalogue, livesOn, moveCommand, OTHER_NODES } from './groups/service/catalogue.ts';
export type { CatalogueCommand, GroupPlan, GroupRecord } from './groups/service/catalogue.ts';
export { GroupChannels } from './groups/service/group-channels.ts';
export { GroupKeeper } from './groups/service/group-keeper.ts';
export * from './groups/service/group-plans.ts';
export * from './membership/group-quorums.ts';
export { WorkerChannel } from './channel/worker-channel.ts';
export { LIMITS } from './limits.ts';
export type * from './log-note.ts';
export { membersInEntry } from './membership/members-codec.ts';
export type * from './membership/members.ts';
export { isZone, ZONE_RULE } from './membership/zones.ts';
export { completeTiming, DEFAULT_LIMITS, DEFAULT_TIMING } from './options.ts';
export { DEFAULT_SCRUB, REPAIR_LIMITS } from './repair/limits.ts';
export type { RepairCounts } from './repair/repair-log.ts';
export type { ScrubPace } from '@bellwether/storage';
export type * from './service.ts';
export type * from './state-machine.ts';
export type { ReadConsistency } from './state-machine-service.ts';
export { packEntries, PackedBatch } from './channel/committed-batch.ts';
export { ConsensusClient } from './channel/consensus-client.ts';
export { startConsensusAhead } from './channel/consensus-child.ts';
export { ProcessChannel } from './channel/process-channel.ts';
export type { ConsensusMember, ConsensusOptions, ConsensusTiming } from './consensus-options.ts';
export { exitWithoutTerminal } from './channel/lost-terminal.ts';
export type { KeyMaterial } from '@bellwether/basics';
export type { PeerTls } from './transport/peer-tls.ts';
export { createPartitionTable, type PartitionTable } from './transport/partition-table.ts';
export {
  SecureSocketError,
  SecureSockets,
  type SecureSocketFailure,
} from './transport/secure-socket.ts';
export type { SecurityOptions } from './transport/peer-security.ts';
export { problemsInSecrets } from './transport/shared-secret.ts';
export { asInput } from './transport/input.ts';
export { DirectOutput, readDirectly, readIntoSharedBuffer } from './transport/shortcuts.ts';
export type { ListenAddress } from './transport/transport.ts';
export type * from './transport/transport.ts';
export type { ConsensusWork, MeasuredPeer } from './work/consensus-work.ts';
export type { ForwardCommands, PeerMessage, ServiceMessage } from './wire/peer-message.ts';
export { participants } from './membership/members.ts';
export { identityStoreOf } from './history/node-history.ts';
export type { HistoryOptions } from './history/history.ts';
export type { PeerHistories } from './transport/transport.ts';
export { statusOf } from './driver/status.ts';
export * from './backup/index.ts';
export type { Address, Announcement, ProbeResult } from './formation/announcement.ts';
export {
  DiscoveredNode,
  type DiscoveredNodeOptions,
  type NodeSetup,
  type RunningNode,
} from './formation/discovered-node.ts';
export {
  DISCOVERY_OPTIONS,
  problemsInDiscovery,
  replicaTlsOf,
  secretsOf,
  type DiscoveryOptions,
} from './formation/discovery-options.ts';
export { lookUpSharedName } from './formation/shadowed-name.ts';
export { isOneOfSeveral } from './formation/discovery.ts';
export type * from './formation/environment.ts';
export { Formation } from './formation/formation.ts';
export { managedNodeOf, type WithDiscovery } from './formation/library-start.ts';
export { FORMATION_LIMITS } from './formation/limits.ts';
export { followLinks, PRIVATE_FILE } from '@bellwether/storage';
export { checkPath } from './backup/offline.ts';
export { threadOptions } from './channel/thread-options.ts';
export { checkCall, withTimeout } from './embedding/call-timeout.ts';
export { CLUSTER_OPTIONS } from './options-check.ts';
export { flushDirectory } from './durable/state-directory.ts';
export { processNowMs, SharedHold } from './leader-hold.ts';
export { LEASE_LIMITS } from './leases/lease-rules.ts';
export { failuresTolerated } from './formation/redundancy.ts';
export { MaterialWatch } from './transport/material-watch.ts';
export { hasLeft } from './formation/standing.ts';
export { missingCopyOf } from './repair/missing-copy.ts';
