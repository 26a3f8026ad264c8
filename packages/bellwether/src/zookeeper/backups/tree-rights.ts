/* A backup or a restore covers every znode, so the caller needs its rights on each of them. */
import { type Coordinator, countUnowned, countUnreadable } from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import { Refusal } from '../../common/refusal.ts';

/** @throws Refusal, which names no path: the ACLs may hide it */
export function checkMayReadAll(coordinator: Coordinator, caller: readonly Identity[]): void {
  refuseFor(countUnreadable(coordinator, caller), 'read in full');
}

/** @throws Refusal */
export function checkMayDestroyAll(coordinator: Coordinator, caller: readonly Identity[]): void {
  refuseFor(countUnowned(coordinator, caller), 'change with all five permissions');
}

function refuseFor(count: number, right: string): void {
  if (count === 0) return;
  const znodes = count === 1 ? '1 znode' : `${count} znodes`;
  throw new Refusal(
    403,
    `the tree has ${znodes} that this user may not ${right}: this needs a super user`,
  );
}
