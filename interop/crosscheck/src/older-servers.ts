import { ErrorCode, OpCode } from '@bellwether/protocol';
import type { KnownDifference, Seen } from './known-differences.ts';
import { opOf } from './steps.ts';

/*
 * Changes within ZooKeeper between 3.8 and the newest 3.9, which is the reference. They are not
 * Bellwether's differences, so the docs do not list them.
 */

function isOlder(version: string): boolean {
  const [major, minor] = version.split('.').map(Number);
  return major === 3 && minor! < 9;
}

/** Before 3.9.6, setWatches sends events without checking ACLs (CVE-2026-59739). */
function skipsWatchAcls(version: string): boolean {
  const [major, minor, patch = 0] = version.split(/[.-]/).map(Number);
  return major === 3 && minor === 9 && patch < 6;
}

function older(
  what: string,
  aftermath: KnownDifference['aftermath'],
  matches: (seen: Seen) => boolean,
): KnownDifference {
  return {
    id: `older-${what}`,
    reason: 'this ZooKeeper is older than 3.9 and behaves differently',
    aftermath,
    matches: (seen) => isOlder(seen.zooKeeperVersion) && matches(seen),
  };
}

/** All but the first apply only to servers before 3.9. */
export const OLDER_SERVERS: readonly KnownDifference[] = [
  {
    id: 'older-set-watches',
    reason:
      'this ZooKeeper is older than 3.9.6 and sends events for znodes that the client may not read',
    aftermath: 'endRound',
    matches: ({ request, mismatches, zooKeeperVersion }) =>
      skipsWatchAcls(zooKeeperVersion) &&
      (request?.op === 'setWatches' || request?.op === 'setWatches2') &&
      mismatches.every(({ name }) => name === 'events'),
  },
  // create2 is answered like create, and an invalid mode fails only its own operation.
  older(
    'multi',
    'endRound',
    ({ request, mismatches, bellwether }) =>
      opOf(request) === 'multi' &&
      (bellwether === ErrorCode.marshallingError ||
        mismatches.some((each) => each.bellwether === String(OpCode.create2))),
  ),
  // exists does not check ACLs.
  older(
    'exists',
    'endRound',
    ({ request, bellwether }) => opOf(request) === 'exists' && bellwether === ErrorCode.noAuth,
  ),
  // One watch on a path replaces another, and there are no types for persistent ones.
  older('watches', 'endRound', ({ request, mismatches }) => {
    const isAboutWatches = ['checkWatches', 'removeWatches'].includes(opOf(request) ?? '');
    return isAboutWatches || mismatches.some(({ name }) => name === 'events');
  }),
];
