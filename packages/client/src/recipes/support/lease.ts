import { whenAborted } from '../../abort-listeners.ts';
import type { Client } from '../../client.ts';
import { LEASE_NOTICE_MS, REPORT_SHARE } from '../../limits.ts';
import type { LeasePeriod } from '../../runtime.ts';
import { isAborted, pause, retry } from './retry.ts';

const ENDLESS: LeasePeriod = { leftMs: () => Infinity };
const ENDED: LeasePeriod = { leftMs: () => 0 };

/** Another thread renews the lease, and sends no event when it does. */
const CHECK_MS = 10;
/** Covers `REPORT_SHARE`, a holder's notice, and the time to confirm the session again. */
const MARGIN_SHARE = 0.45;

export function leasePeriodOf({ runtime: { lease } }: Client): LeasePeriod {
  return lease === undefined ? ENDLESS : (lease.period ?? ENDED);
}

const hasLease = (client: Client): boolean => leasePeriodOf(client).leftMs() > 2 * LEASE_NOTICE_MS;

/**
 * After a blocked event loop, writes extend the session's safe time only with a delay. A session that
 * is longer than its pace must have all of the difference left, for the next block.
 */
function hasMargin({ runtime, sessionSafeUntilMs, sessionTimeoutMs, paceMs }: Client): boolean {
  return sessionSafeUntilMs - runtime.nowMs() >= sessionTimeoutMs - paceMs * (1 - MARGIN_SHARE);
}

/** False if the client is that of an application, and a hold that begins now could soon be lost. */
export const canHold = (client: Client): boolean =>
  (client.runtime.lease === undefined && client.paceMs === client.sessionTimeoutMs) ||
  (hasLease(client) && hasMargin(client));

/** The preparation in progress, which all holds of a client share. */
const preparations = new WeakMap<Client, Promise<void>>();

/** Waits until a hold would last. Ends early if the signal aborts or the client closes. */
export async function prepareHold(client: Client, signal?: AbortSignal): Promise<void> {
  // One that began before this call may rest on a confirmation that has become too old.
  for (let rounds = preparations.has(client) ? 2 : 1; rounds > 0; rounds--) {
    if (canHold(client) || isAborted(signal)) return;
    const shared =
      preparations.get(client) ?? prepare(client).finally(() => preparations.delete(client));
    preparations.set(client, shared);
    await new Promise<void>((resolve, reject) => {
      void shared.then(resolve, reject).finally(whenAborted(signal, resolve));
    });
  }
}

async function prepare(client: Client): Promise<void> {
  const confirm = () => retry(client, () => client.confirmSession());
  if (!hasMargin(client)) await confirm();
  if (!hasMargin(client)) {
    await pause(client, undefined, client.paceMs * REPORT_SHARE);
    await confirm();
  }
  while (!hasLease(client) && client.state !== 'closed') await pause(client, undefined, CHECK_MS);
}
