// One node of the groups benchmark. Arguments: the library's entry point, and the number of groups.
import { pathToFileURL } from 'node:url';
import type * as Library from '@bellwether/cluster';
import type { MemberPlace } from '@bellwether/testbed';
import { serveTasks } from '@bellwether/testbed/tasks';

const { ClusterHost } = (await import(pathToFileURL(process.argv[2]!).href)) as typeof Library;
const count = Number(process.argv[3]);

const PAYLOAD = new Uint8Array(100);

/** Stores nothing, so that only the runtime is measured. */
const NOTHING: Library.StateMachine = {
  apply: () => undefined,
  snapshot: () => [],
  restore: () => ({ write: () => {}, end: () => {} }),
};

let groups: Library.Cluster[] = [];

const TASKS = {
  /** Resolves when each group has committed a write through this node. */
  async open(place: MemberPlace): Promise<void> {
    const host = await ClusterHost.start({ ...place, compareReplicas: 'off' });
    const names = Array.from({ length: count }, (_, at) => `group-${at}`);
    groups = await Promise.all(names.map((name) => host.group(name, NOTHING)));
    await Promise.all(groups.map((group) => group.propose(PAYLOAD)));
  },

  leaders: (): Promise<number[]> =>
    Promise.resolve(groups.map(({ leadership }) => leadership.leaderId)),

  /** Writes once to each of these groups. Returns the completion times on the monotonic clock. */
  writeOnce: (numbers: readonly number[]): Promise<bigint[]> =>
    Promise.all(
      numbers.map((at) => groups[at]!.propose(PAYLOAD).then(() => process.hrtime.bigint())),
    ),

  /** Distributes the writers over the groups, and returns the number of completed writes. */
  async write({ writers, ms }: { writers: number; ms: number }): Promise<number> {
    const untilMs = performance.now() + ms;
    let writes = 0;
    const write = async (_: unknown, at: number): Promise<void> => {
      const group = groups[at % groups.length]!;
      for (; performance.now() < untilMs; writes += 1) await group.propose(PAYLOAD);
    };
    await Promise.all(Array.from({ length: writers }, write));
    return writes;
  },
};

export type Tasks = typeof TASKS;

serveTasks(TASKS);
