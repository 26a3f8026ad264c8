/*
 * A semaphore's waiters pass a lock one at a time, which takes two writes for each. So the one that
 * has the lock brings along its client's other waiters, as far as there are free leases for them and
 * for all that are ahead of them.
 */
import { whenAborted } from '../../abort-listeners.ts';
import type { Client } from '../../client.ts';
import { readContenders } from './contenders.ts';
import type { Hold } from './hold.ts';
import { pause } from './retry.ts';
import { SharedPlaces } from './shared-places.ts';
import { keyOf, Place, type WaitQueueOptions } from './wait-queue.ts';

export interface LeaseQueues {
  readonly lock: WaitQueueOptions;
  readonly leases: WaitQueueOptions;
  readonly size: number;
}

interface Waiter {
  readonly key: string;
  /** Tries to take a lease under another waiter's lock. Never rejects. */
  bringAlong(): Promise<unknown>;
}

/** The server appends this many digits to the name of a place. */
const SEQUENCE_LENGTH = 10;
/** A try gives up when one caller has had the lock for this many listings: about half a second. */
const STALLED_LISTINGS = 10;
const REFUSED = new Error('no lease can be had without waiting');
const PLACES = new SharedPlaces<Hold>();
/** By the name of their place at the lock. */
const waitersOf = new WeakMap<Client, Map<string, Waiter>>();

const keyFor = ({ leases, size }: LeaseQueues): string => `${size}\0${keyOf(leases)}`;

export function acquireLease(
  client: Client,
  queues: LeaseQueues,
  signal: AbortSignal,
): Promise<Hold> {
  const wait = (own: AbortSignal) => standInLine(client, queues, own, 'wait') as Promise<Hold>;
  return PLACES.wait(client, keyFor(queues), signal, wait);
}

/** Waits for the lock only while it passes from one caller to the next, and leases are free. */
export const tryAcquireLease = (client: Client, queues: LeaseQueues, signal: AbortSignal) =>
  standInLine(client, queues, signal, 'tryTake');

async function standInLine(
  client: Client,
  queues: LeaseQueues,
  signal: AbortSignal,
  how: 'wait' | 'tryTake',
): Promise<Hold | undefined> {
  const waiters = waitersOf.get(client) ?? new Map<string, Waiter>();
  waitersOf.set(client, waiters);
  const place = new Place(client, queues.lock);
  const leaving = new AbortController();
  const stopListening = whenAborted(signal, () => leaving.abort(signal.reason));
  let brought: Promise<Hold | undefined> | undefined;
  const take = async (): Promise<Hold | undefined> => {
    if (!waiters.has(place.name)) return undefined;
    const lease = await new Place(client, queues.leases).tryTake(signal).catch(() => undefined);
    if (lease !== undefined) leaving.abort();
    return lease;
  };
  waiters.set(place.name, { key: keyFor(queues), bringAlong: () => (brought ??= take()) });
  const waiting = place.wait(leaving.signal);
  if (how === 'tryTake') void leaveWhenBlocked(client, queues, leaving);
  const [turn] = await Promise.allSettled([waiting]);
  waiters.delete(place.name);
  stopListening();
  if (how === 'tryTake') leaving.abort();
  try {
    const lease = await brought;
    if (lease !== undefined) return lease;
    if (turn.status === 'rejected') {
      if (leaving.signal.reason === REFUSED) return undefined;
      throw turn.reason;
    }
    const others = await thoseWhoFit(client, queues, waiters);
    const own = new Place(client, queues.leases)[how](signal);
    await Promise.allSettled([own, ...others.map((waiter) => waiter.bringAlong())]);
    return await own;
  } finally {
    if (turn.status === 'fulfilled') await turn.value.release();
  }
}

/** The callers of a burst share these listings, which they could not do with a watch for each. */
async function leaveWhenBlocked(
  client: Client,
  queues: LeaseQueues,
  leaving: AbortController,
): Promise<void> {
  let first: string | undefined;
  let listings = 0;
  while (!leaving.signal.aborted) {
    const [line, held] = await readQueues(client, queues);
    listings = line[0] !== undefined && line[0].name === first ? listings + 1 : 0;
    first = line[0]?.name;
    if (held.length >= queues.size || listings >= STALLED_LISTINGS) leaving.abort(REFUSED);
    else await pause(client, leaving.signal);
  }
}

/** The contenders for the lock, and the leases. A listing that fails counts as empty. */
const readQueues = (client: Client, { lock, leases }: LeaseQueues) =>
  Promise.all([
    readContenders(client, lock.path).catch(() => []),
    readContenders(client, leases.path, 'lease').catch(() => []),
  ]);

async function thoseWhoFit(
  client: Client,
  queues: LeaseQueues,
  waiters: ReadonlyMap<string, Waiter>,
): Promise<Waiter[]> {
  const key = keyFor(queues);
  if (![...waiters.values()].some((waiter) => waiter.key === key)) return [];
  const [line, held] = await readQueues(client, queues);
  return line
    .slice(0, Math.max(0, queues.size - held.length))
    .flatMap(({ name }) => waiters.get(name.slice(0, -SEQUENCE_LENGTH)) ?? [])
    .filter((waiter) => waiter.key === key);
}
