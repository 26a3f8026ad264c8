/** The public names of the application layer. */
export { connectToCluster, joinCluster } from './join-cluster.ts';
export type { ConnectToClusterOptions } from './scripts/options.ts';
export type { AppLogger } from './log.ts';
export type { JoinOptions } from './options.ts';
export type { App, AppEvents } from './app.ts';
export type { ReplicaIdentity } from '../objects/context.ts';
export type { AppLock } from '../objects/locks/lock.ts';
export type { AppQueue, FailedItemsOptions } from '../objects/queues/queue.ts';
export type { QueueTransactionOptions } from '../objects/queues/joined-put.ts';
export type { AppQueueItem } from '../objects/queues/taken-item.ts';
export type {
  AppQueueOptions,
  NewQueueItem,
  QueueItemOptions,
  QueuePutOptions,
  QueueWorkOptions,
} from '../objects/queues/options.ts';
export type { PartialPutError, PutOutcome } from '../objects/queues/producer.ts';
export type { QueueFunction, QueueRun } from '../objects/queues/run.ts';
export type { QueueWorker } from '../objects/queues/worker.ts';
export type { FailedQueueItem } from '../objects/queues/queue-admin.ts';
export type { QueueFailure, QueueStatus } from '../objects/queues/queue-status.ts';
export type { AppMember, AppMembers, AppMembersEvents } from '../objects/members.ts';
export { nodeCronCoordinator, type NodeCronCoordinator } from '../objects/adapters/node-cron.ts';
export type { CronContext, CronFunction } from '../objects/jobs/cron-run.ts';
export type { CronOutcome } from '../objects/jobs/cron-state.ts';
export type { CronJob, CronOptions, CronRun, CronStatus } from '../objects/jobs/cron.ts';
export type { RoleState as SingletonState } from '../objects/jobs/role.ts';
export type {
  Singleton,
  SingletonContext,
  SingletonFunction,
  SingletonOptions,
  SingletonStatus,
} from '../objects/jobs/singleton.ts';
export type { SharedCounter } from '../objects/data/counters.ts';
export type { RateLimit, RateLimitOptions, RateLimitResult } from '../objects/data/rate-limits.ts';
export type {
  MapChange,
  MapCodec,
  MapOptions,
  MapWriteOptions,
  SharedMap,
} from '../objects/data/shared-map.ts';
export { rateLimitStore } from '../objects/adapters/express-rate-limit.ts';
export type {
  RateLimitStore,
  RateLimitStoreHits,
  RateLimitStoreOptions,
} from '../objects/adapters/express-rate-limit.ts';
export { keyvStore, type KeyvStore } from '../objects/adapters/keyv.ts';
export type { AppHandler } from './handler/handler.ts';
export type { ProgramProblem, ProgramReport } from './handler/program-report.ts';
export type { StreamListener } from './streams.ts';
export type { DashboardOptions } from './handler/options.ts';
export type { AdapterOptions } from '../objects/adapters/options.ts';
export type { AppCallOptions } from '../objects/outages.ts';
export type { CronTotals } from '../objects/jobs/job-figures.ts';
