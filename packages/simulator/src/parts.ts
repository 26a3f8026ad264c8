/**
 * The building blocks of a simulated cluster, for the playground. They may change in any release.
 *
 * @internal
 */
export type { SimulatedService } from './application.ts';
export { EventLog } from './event-log.ts';
export { Invariants } from './invariants/invariants.ts';
export { THIS_EDITION } from './network/edition.ts';
export { Network } from './network/network.ts';
export { GOOD_DISK } from './node/disk.ts';
export type { ProcessId } from './node/observer.ts';
export { SimulatedNode } from './node/simulated-node.ts';
export { RandomSource } from './random.ts';
export { memberAt } from './settings.ts';
export { disturbancesOf } from './disturbances.ts';
export { World } from './world.ts';
