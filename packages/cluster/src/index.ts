/** The public API for embedding a cluster in a program. The `bellwether` package re-exports it. */
export type { CallOptions, KeyMaterial } from '@bellwether/basics';
export type { ScrubPace } from '@bellwether/storage';
export type {
  BackedUpGroup,
  BackupInfo,
  HostBackupOptions,
  NewNodesOptions,
  RecoverOptions,
  RecoveryResult,
  StoppedNodesOptions,
} from './library/backup/backup-options.ts';
export {
  backupStoppedNodes,
  inspectBackup,
  recoverCluster,
  restoreBackup,
} from './library/backup/offline.ts';
export type { SurvivingGroup, SurvivorReport } from './library/backup/survivors.ts';
export { ClusterHost } from './library/cluster-host.ts';
export { Cluster, type PendingWork } from './library/cluster.ts';
export type { ReadOptions } from './library/embedding/calls.ts';
export type { LeaderTerm } from './library/embedding/leader-term.ts';
export type { ClusterEvents } from './library/embedding/notifier.ts';
export type { Divergence } from './library/embedding/replica-comparison.ts';
export type { AddNodeOptions } from './library/embedding/member-changes.ts';
export type { NodeOptions, ReportedMembers } from './library/embedding/server-names.ts';
export type { GroupInfo, GroupOptions, HostEvents, HostOptions } from './library/host-options.ts';
export type { WithDiscovery } from './library/library-start.ts';
export {
  DEFAULT_LIMITS,
  DEFAULT_TIMING,
  type ClusterOptions,
  type EmbeddingLimits,
} from './library/options.ts';
export type { ReadConsistency } from './library/state-machine-service.ts';
export type { DiscoveryOptions } from './service/formation/discovery-options.ts';
export {
  jsonCodec,
  jsonRestore,
  jsonSnapshot,
  valueCodec,
  valueRestore,
  valueSnapshot,
} from './shared/codecs.ts';
export type { ConsensusMember, ConsensusTiming, Placement } from './shared/consensus-options.ts';
export {
  ClusterError,
  CommandRejected,
  isClusterError,
  StateDamaged,
  type ClusterErrorCode,
  type ClusterErrorDetails,
  type CommonErrorCode,
  type FailedEntry,
} from './shared/errors.ts';
export type { FailoverReport } from './shared/failover/failover-history.ts';
export type { Failover } from './shared/failover/failover.ts';
export type {
  DiskRepair,
  DiskStatus,
  ForeignPeer,
  HistoryStatus,
  RepairStatus,
} from './shared/history/history-status.ts';
export type { Member, Members } from './shared/membership/members.ts';
export { DEFAULT_RETENTION, type LogRetention } from './shared/retention.ts';
export type { Leadership, NodeStatus, PeerStatus } from './shared/service.ts';
export type {
  AnyStateMachine,
  Codec,
  CommandContext,
  CommitContext,
  DurableStateMachine,
  RestoreSink,
  StateMachine,
} from './shared/state-machine.ts';
export type { PeerTls } from './shared/transport/peer-tls.ts';
export type { AddressFault, LinkStatus } from './shared/transport/transport.ts';
export type { AppGroupOptions } from './library/app-group.ts';
export { type EnvironmentOptions, optionsFromEnvironment } from './service/node-options.ts';
export type { KeptReplica } from './library/divergence/replica-guard.ts';
export type { DivergenceStatus } from './shared/service.ts';
export type { BackupsOptions, RecoveryOptions } from './service/backup/settings.ts';
export { kubernetesWitness } from './service/witness/stores/kubernetes.ts';
export type { KubernetesWitnessOptions } from './service/witness/stores/kubernetes.ts';
export type { PostgresClient } from './service/witness/stores/postgres-session.ts';
export type { PostgresPool } from './service/witness/stores/postgres-pool.ts';
export { postgresWitness, type PostgresWitnessOptions } from './service/witness/stores/postgres.ts';
export type { WitnessOption } from './service/witness/witness-option.ts';
export type { Witness, WitnessStatus } from './shared/witness/witness.ts';
