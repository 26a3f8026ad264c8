import { poll } from '@bellwether/testbed';
import { READY_TIMEOUT_MS } from '../limits.ts';
import { say } from '../program.ts';
import { median, mediansOf } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { LOAD, type WriteResult } from './load.ts';
import { withVoters } from './replicas.ts';
import { pySyncObjWriters, redisWriters, type Writer } from './rivals.ts';

/** @param at the writer's position in `Voters` */
function onReplica(at: number, ms: number, readsNs: number[]): Promise<WriteResult> {
  return withVoters(async (voters) => {
    const writer = voters[at]!;
    await writer.ask('write', LOAD.warmUpMs);
    const result = await writer.ask('write', ms);
    await poll('all copies of the map are equal', READY_TIMEOUT_MS, async () => {
      const digests = await Promise.all(voters.map((one) => one.ask('digest')));
      return new Set(digests).size === 1 || undefined;
    });
    readsNs.push(await voters[2].ask('read'));
    return result;
  });
}

/** The systems take turns, and a different one starts each round. */
export async function measureMaps(rounds: number, ms: number, python: string): Promise<string> {
  const readsNs: number[] = [];
  const writers: Writer[] = [
    { name: 'Bellwether, on the leader', measure: () => onReplica(0, ms, readsNs) },
    { name: 'Bellwether, on a follower', measure: () => onReplica(1, ms, readsNs) },
    ...redisWriters(),
    ...pySyncObjWriters(python),
  ];
  const results = writers.map(() => [] as number[][]);
  for (let round = 0; round < rounds; round++) {
    for (const turn of writers.keys()) {
      const at = (turn + round) % writers.length;
      const { rate, p50Ms, p99Ms } = await writers[at]!.measure(ms);
      say(`${writers[at]!.name}: ${whole(rate)} writes/s`);
      results[at]!.push([rate, p50Ms, p99Ms]);
    }
  }
  const rows = writers.map(({ name }, at) => {
    const [rate, p50Ms, p99Ms] = mediansOf(results[at]!);
    const lowest = Math.min(...results[at]!.map(([each]) => each!));
    return [name, whole(rate!), whole(lowest), p50Ms!.toFixed(1), p99Ms!.toFixed(1)];
  });
  return [
    formatTable([
      ['100 writes in flight', 'writes/s', 'worst round', 'p50, ms', 'p99, ms'],
      ...rows,
    ]),
    `A read among ${whole(LOAD.keys)} keys takes ${whole(median(readsNs))} ns.`,
  ].join('\n\n');
}
