/* The writes that go on at the memory quota. They draw on a small reserve above it. */
import type { Growth } from '@bellwether/coordination';
import { purposeOf } from '../../objects/layout.ts';
import { SERVER_LIMITS } from '../limits.ts';

/**
 * The share of the reserve up to which an operation is admitted. The shares are staggered, so that
 * a flood of one kind leaves room for the more important ones.
 *
 * @param ephemerals the number that its session owns
 */
export function reserveShareOf({ path, kind, bytes }: Growth, ephemerals: number): number {
  const purpose = purposeOf(path);
  if (purpose === 'coordination') return kind === 'ephemeral' || kind === 'change' ? 1 : 3 / 4;
  if (purpose === 'draining') return 5 / 8;
  if (bytes > SERVER_LIMITS.modestBytesMax) return 0;
  if (kind === 'ephemeral') return ephemerals < SERVER_LIMITS.modestCountMax ? 3 / 4 : 0;
  return kind === 'container' || purpose === 'bookkeeping' ? 1 / 2 : 0;
}
