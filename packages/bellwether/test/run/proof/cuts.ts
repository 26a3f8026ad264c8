import { bothWays, type Loss } from '@bellwether/testbed';

export const MANNERS = ['dropped', 'rejected'] as const;
export const DIRECTIONS = ['all', 'incoming', 'outgoing'] as const;

export interface Cut {
  readonly manner: (typeof MANNERS)[number];
  readonly direction: (typeof DIRECTIONS)[number];
}

/** The losses that cut `host` off from `peers`. */
export function lossesOf(
  host: number,
  peers: readonly Loss['to'][],
  { manner, direction }: Cut,
): readonly Loss[] {
  return peers
    .flatMap((peer) => bothWays(host, peer))
    .filter(({ from }) => direction === 'all' || (from === host) === (direction === 'outgoing'))
    .map((loss) => ({ ...loss, isRejected: manner === 'rejected' }));
}
