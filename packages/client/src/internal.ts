/**
 * Client internals for other Bellwether packages. They may change in any release.
 *
 * @internal
 */
export { answerChallenge } from './session/digest-md5.ts';
export { withDeadline } from './deadline.ts';
export { checkOptions } from './arguments.ts';
export { QueueItem } from './recipes/queue-item.ts';
export { Hold } from './recipes/support/hold.ts';
export { LazySignal } from './recipes/support/lazy-signal.ts';
export { canHold, leasePeriodOf, prepareHold } from './recipes/support/lease.ts';
export { waitFor, waitForChange } from './recipes/support/wait.ts';
export { Alarm } from './recipes/support/alarm.ts';
export { decodeInstance } from './recipes/service-instance.ts';
export { isTransient, pause, retry } from './recipes/support/retry.ts';
export { untilAdmitted } from './recipes/support/pacing.ts';
export { CREATE_PARENT } from './recipes/support/wait-queue.ts';
export { isStop, workWith } from './recipes/support/work.ts';
export type { Lease, LeasePeriod } from './runtime.ts';
export { MissedTime } from './session/missed-time.ts';
export { Deque } from './session/deque.ts';
export { ignoreError } from './errors.ts';
