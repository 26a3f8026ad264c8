import { randomBytes } from 'node:crypto';
import { askMode, type Member, poll, withReplicas } from '@bellwether/testbed';
import type { JoinOptions } from 'bellwether';
import { builtFile, type Checkout, checkoutsWith } from '../checkout.ts';
import { READY_TIMEOUT_MS } from '../limits.ts';
import type { Tasks } from './replica-process.ts';

/** A process that calls `joinCluster`. */
export type Replica = Member<Tasks>;

/** Three voting replicas: the leader, then the followers. */
export type Voters = readonly [Replica, Replica, Replica];

/** The published form of `joinCluster`. */
export function libraryOf(checkout: Checkout = checkoutsWith(undefined)[0]!): string {
  return builtFile(checkout, 'packages/bellwether/bundle/app-on-demand.js');
}

/**
 * Runs `body` on a new cluster with a secret, no disks and otherwise default settings. It receives
 * the leader, then the other voters, and then the learners.
 */
export function withReplicaCount<Result>(
  count: number,
  body: (replicas: readonly Replica[]) => Promise<Result>,
  options: JoinOptions = {},
  checkout?: Checkout,
): Promise<Result> {
  const library = libraryOf(checkout);
  const program = new URL('replica-process.js', import.meta.url);
  const args = [library, JSON.stringify({ ...options, secret: randomBytes(24).toString('hex') })];
  return withReplicas<Tasks, Result>({ program, args, count }, async ({ all }) =>
    body(await poll('three replicas vote', READY_TIMEOUT_MS, () => byRole(all))),
  );
}

/** The same with three replicas. */
export function withVoters<Result>(
  body: (voters: Voters) => Promise<Result>,
  options?: JoinOptions,
  checkout?: Checkout,
): Promise<Result> {
  return withReplicaCount(3, (all) => body(all as Voters), options, checkout);
}

export function modeOf({ place: { id, peers } }: Replica): Promise<string | undefined> {
  const { host, port } = peers[id - 1]!;
  return askMode(`${host}:${port + 2}`);
}

async function byRole(replicas: readonly Replica[]): Promise<readonly Replica[] | undefined> {
  const modes = await Promise.all(replicas.map(modeOf));
  const leader = replicas.find((_, at) => modes[at] === 'leader');
  const followers = replicas.filter((_, at) => modes[at] === 'follower');
  if (leader === undefined || followers.length < 2) return undefined;
  return [...new Set([leader, ...followers, ...replicas])];
}
