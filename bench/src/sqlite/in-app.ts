/* What a database costs an application, and how fast it is there. */
import { setTimeout as sleep } from 'node:timers/promises';
import { readCpuUs } from '../cpu.ts';
import { say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { residentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import { leaderFirst, type Placement, type Replicas, withDatabase } from './replicas.ts';

/** V8 returns the garbage of the start some seconds after it. */
const SETTLE_MS = 20_000;
const IDLE_MS = 10_000;

interface Settings {
  readonly seconds: number;
  readonly rounds: number;
  readonly data: string;
}

/** Measures both placements by turns, on new clusters. Returns a row of medians for each. */
async function byTurns(
  placements: readonly Placement[],
  { rounds, data }: Settings,
  measure: (replicas: Replicas) => Promise<number[]>,
): Promise<readonly (readonly number[])[]> {
  const runs = new Map(placements.map((it): [Placement, number[][]] => [it, []]));
  for (let round = 1; round <= rounds; round += 1) {
    for (const placement of round % 2 === 0 ? placements : placements.toReversed()) {
      const figures = await withDatabase(data, measure, placement);
      say(`${placement}, round ${round}: ${figures.map((it) => it.toFixed(1)).join('  ')}`);
      runs.get(placement)!.push(figures);
    }
  }
  return [...runs.values()].map((figures) => mediansOf(figures));
}

export async function measureIdleApp(settings: Settings): Promise<string> {
  const medians = await byTurns(['no database', 'in an application'], settings, async ({ all }) => {
    const pids = all.map(({ pid }) => pid!);
    await sleep(SETTLE_MS);
    const beforeUs = readCpuUs(pids)!;
    await sleep(IDLE_MS);
    const mb = pids.reduce((sum, pid) => sum + residentMb(pid), 0);
    return [mb, (readCpuUs(pids)! - beforeUs) / IDLE_MS / 10].map((sum) => sum / pids.length);
  });
  const rows = ['without a database', 'with one database'].map((name, at) => [
    name,
    ...medians[at]!.map((it) => it.toFixed(1)),
  ]);
  return formatTable([['idle replica of an application', 'resident MB', '% of a core'], ...rows]);
}

export async function measureAppInserts(settings: Settings): Promise<string> {
  const placements = ['standalone', 'in an application'] as const;
  const medians = await byTurns(placements, settings, async (replicas) => {
    const rates: number[] = [];
    // The first load of each kind warms up.
    for (const writers of [100, 100, 1, 1]) {
      const [leader] = await leaderFirst(replicas);
      const { rate, failures } = await leader.ask('insert', {
        writers,
        ms: settings.seconds * 1000,
      });
      if (failures > 0) throw new Error(`${failures} inserts failed`);
      rates.push(rate);
    }
    return rates.filter((_, at) => at % 2 === 1);
  });
  const rows = placements.map((name, at) => [name, ...medians[at]!.map(whole)]);
  return formatTable([
    ['inserts per second at the leader', '100 in flight', '1 in flight'],
    ...rows,
  ]);
}
