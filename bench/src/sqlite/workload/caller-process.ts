// One process of the shop, with its share of the callers. Its argument is a Setup, as JSON. It has
// a database of each size, so that the same compiled code serves all of them.
import type { MemberPlace } from '@bellwether/testbed';
import { serveTasks } from '@bellwether/testbed/tasks';
import { Caller, readTotals } from './caller.ts';
import { connect, type System, type View, type Views } from './connections.ts';
import { type Counts, countsOf } from './shop.ts';

export interface Setup {
  readonly system: System;
  /** For each size, the seeded file or the URL of the seeded database. */
  readonly shops: readonly { readonly rows: number; readonly source: string }[];
  /** In each process. */
  readonly callers: number;
}

/** Each caller continues for `ms`, or for this many `calls`. */
export interface Load {
  /** An index of `Setup.shops`. */
  readonly shop: number;
  readonly view: View;
  /** Default: the mix of all operations. */
  readonly operation?: string;
  readonly until: { readonly ms: number } | { readonly calls: number };
}

const setup = JSON.parse(process.argv[2]!) as Setup;
const engine = setup.system.kind === 'postgres' ? 'postgres' : 'sqlite';
const shops: { views: Views; counts: Counts; callers: readonly Caller[] }[] = [];

function placeOf({ id, peers, dataDir }: MemberPlace, shop: number): MemberPlace {
  const moved = peers.map((peer) => ({ ...peer, port: peer.port + shop }));
  return { id, peers: moved, dataDir: `${dataDir}-${shop}` };
}

const TASKS = {
  async open(place: MemberPlace): Promise<void> {
    const ids = Array.from({ length: setup.callers }, (_, at) => place.id * setup.callers + at);
    for (const [shop, { rows, source }] of setup.shops.entries()) {
      const views = await connect(setup.system, source, placeOf(place, shop), setup.callers);
      const counts = countsOf(rows);
      const starts = ids.map((id) => Caller.start(views.default, engine, counts, id));
      shops.push({ views, counts, callers: await Promise.all(starts) });
    }
  },

  /** Returns the number of operations. */
  async run({ shop, view, operation, until }: Load): Promise<number> {
    const { views, callers } = shops[shop]!;
    const endMs = 'ms' in until ? performance.now() + until.ms : Infinity;
    const callsMax = 'calls' in until ? until.calls : Infinity;
    let operations = 0;
    const call = async (caller: Caller): Promise<void> => {
      for (let calls = 0; calls < callsMax && performance.now() < endMs; calls += 1) {
        await caller.run(views[view]!, operation);
        operations += 1;
      }
    };
    await Promise.all(callers.map(call));
    return operations;
  },

  acknowledged: (shop: number) => Promise.resolve(shops[shop]!.callers.map((it) => it.totals)),

  /** On a replica, this waits until it has every acknowledged write. */
  found: (shop: number) => readTotals(shops[shop]!.views.default, shops[shop]!.counts),
};

export type Tasks = typeof TASKS;

serveTasks(TASKS);
