import type { NodeStatus } from '../service.ts';

/** Why a node's disk does not hold a usable copy of one group; undefined if it does. */
export function missingCopyOf({ repair }: Pick<NodeStatus, 'repair'>): string | undefined {
  if (repair === undefined || repair.cause === 'diskFull') return undefined;
  return repair.cause === 'damage' && repair.phase === 'rewriting' ? undefined : repair.message;
}
