import { type Member, poll, withReplicas } from '@bellwether/testbed';
import { builtFile, type Checkout } from '../checkout.ts';
import type { Tasks } from './host-process.ts';

const POLL_MS = 100;
const SPREAD_MS_MAX = 60_000;

export type Host = Member<Tasks>;
/** Three processes with the same groups. */
export type Hosts = readonly Host[];

/** Calls `use` once all groups serve and their leaders are balanced, then cleans up. */
export function withHosts<T>(
  checkout: Checkout,
  count: number,
  use: (hosts: Hosts) => Promise<T>,
): Promise<T> {
  const program = new URL('host-process.js', import.meta.url);
  const args = [builtFile(checkout, 'packages/cluster/dist/index.js'), String(count)];
  return withReplicas<Tasks, T>({ program, args }, async ({ all }) => {
    await untilSpread(all);
    return use(all);
  });
}

/** Waits until the nodes' leader counts differ by at most one, and returns each group's leader. */
export function untilSpread(hosts: Hosts): Promise<number[]> {
  const ask = async (): Promise<number[] | undefined> => {
    const leaders = await hosts[0]!.ask('leaders');
    const counts = hosts.map(({ place }) => leaders.filter((id) => id === place.id).length);
    const isSpread = !leaders.includes(0) && Math.max(...counts) - Math.min(...counts) < 2;
    return isSpread ? leaders : undefined;
  };
  return poll('each node leads a third of the groups', SPREAD_MS_MAX, ask, POLL_MS);
}
