import { type Member, type ReplicaSet, withReplicas } from '@bellwether/testbed';
import { builtFile, type Checkout, checkoutsWith } from '../checkout.ts';
import type { Tasks } from './replica-process.ts';

export type Replica = Member<Tasks>;
export type Replicas = ReplicaSet<Tasks>;

/** The last two are applications with disks. */
export type Placement = 'standalone' | 'in an application' | 'no database';

/** Runs `work` on a new database, and then removes it. */
export function withDatabase<T>(
  parentDirectory: string,
  work: (replicas: Replicas) => Promise<T>,
  placement: Placement = 'standalone',
  checkout: Checkout = checkoutsWith(undefined)[0]!,
): Promise<T> {
  const program = new URL('replica-process.js', import.meta.url);
  const args = [placement, builtFile(checkout, 'packages/bellwether/bundle')];
  // Node.js would parse the extra certificates at every start.
  return withReplicas(
    { program, args, parentDirectory, environment: { NODE_EXTRA_CA_CERTS: '' } },
    work,
  );
}

/** Resolves once all have caught up. */
export async function leaderFirst({ all }: Replicas): Promise<[Replica, Replica, Replica]> {
  const leads = await Promise.all(all.map((replica) => replica.ask('isLeader')));
  const isLeader = ({ place }: Replica): number => Number(leads[place.id - 1]);
  return all.toSorted((a, b) => isLeader(b) - isLeader(a)) as [Replica, Replica, Replica];
}
