/* Wires the parts of a driver that need nothing of its private state. */
import type { NodeId } from '@bellwether/raft';
import { commitAllowanceMs } from '../../shared/detection/stall.ts';
import { LIMITS } from '../../shared/limits.ts';
import { retryTicks } from '../../shared/ticks.ts';
import type { OwnAddresses } from './own-addresses.ts';
import type { DriverOptions } from './driver-options.ts';
import type { DriverFailureDetector } from './failure-detector.ts';
import { HoldRenewal, RENEWAL_REQUEST } from './hold-renewal.ts';
import type { LocalNode } from './local-node.ts';
import { MembershipDuties } from './membership-duties.ts';
import { PendingReads } from './pending-reads.ts';
import { Transfers } from './transfers.ts';

interface Owner extends LocalNode {
  readonly health: DriverFailureDetector;
  readonly history: { readonly addresses: OwnAddresses };
}

/** The service's requests that wait for a leader or a quorum, other than commands. */
export interface Waits {
  readonly holds: HoldRenewal;
  readonly reads: PendingReads;
  readonly transfers: Transfers;
}

type Driver = Owner &
  ConstructorParameters<typeof HoldRenewal>[0] &
  ConstructorParameters<typeof Transfers>[0];

/** @param priorities the core's map, which is updated in place */
export function membershipDutiesOf(
  owner: Owner,
  options: DriverOptions,
  priorities: Map<NodeId, number>,
): MembershipDuties {
  const { service, incarnation, clock, seeds = [] } = options;
  return new MembershipDuties(owner, {
    seeds,
    addresses: owner.history.addresses,
    priorities,
    incarnation,
    clock,
    tickMs: options.detection.tickMs,
    logTimeMs: (newestMs) => owner.health.logTimeMs(newestMs),
    commitAllowanceMs: () => commitAllowanceMs(owner.health.vitals),
    onEvent: (text, note) => options.onEvent?.(text, note),
    settings: options,
    onOutcome: (requestId, outcome) => service.post({ type: 'membersOutcome', requestId, outcome }),
  });
}

export function waitsOf(driver: Driver, options: DriverOptions): Waits {
  const { service, clock, incarnation, detection } = options;
  const { core, health } = driver;
  const holds = new HoldRenewal(driver, clock, service);
  const timing = { tickMs: detection.tickMs, heartbeatTicks: options.config.heartbeatTicks };
  const readTicks = retryTicks(LIMITS.readIndexRetryTicks, timing);
  const reads = new PendingReads(core, incarnation, readTicks, (requestId, index) => {
    if (requestId === RENEWAL_REQUEST) holds.onConfirmed();
    else service.post({ type: 'readIndex', requestId, index });
  });
  const transferTicks = (): number =>
    retryTicks(LIMITS.transferTicksMax, timing) + commitAllowanceMs(health.vitals) / timing.tickMs;
  return { holds, reads, transfers: new Transfers(driver, health.succession, transferTicks) };
}
