import { setTimeout as sleep } from 'node:timers/promises';
import type { Checkout } from '../checkout.ts';
import { readCpuUs } from '../cpu.ts';
import { say } from '../program.ts';
import { median, mediansOf } from '../report.ts';
import { residentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import { type Host, type Hosts, untilSpread, withHosts } from './hosts.ts';

/** Time for every group to report. */
const SETTLE_MS = 15_000;
/** V8 releases the memory used during startup after about two minutes. */
const IDLE_MS = 135_000;
const WARM_UP_MS = 3_000;
const REST_MS = 1_500;

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

/** Each checkout with each number of groups. */
function setupsOf(checkouts: readonly Checkout[], counts: readonly number[]) {
  return counts.flatMap((count) =>
    checkouts.map((checkout, at) => ({
      checkout,
      count,
      name: whole(count) + suffixOf(checkout, at),
    })),
  );
}

/** Only the other checkout is labelled. */
const suffixOf = ({ name }: Checkout, at: number): string => (at === 0 ? '' : `, ${name}`);

/**
 * Runs one group and many groups at the same time, so that both see the same conditions. Figures
 * are means over the nodes.
 */
export async function idleTable(checkouts: readonly Checkout[], many: number): Promise<string> {
  say(`1 and ${many} idle groups, for ${(SETTLE_MS + IDLE_MS) / 1000} s`);
  const rows = setupsOf(checkouts, [1, many]).map(({ checkout, count, name }) =>
    withHosts(checkout, count, async (hosts) => {
      const pids = hosts.map(({ pid }) => pid!);
      const memory = (): string => whole(sum(pids.map((pid) => residentMb(pid))) / pids.length);
      await sleep(SETTLE_MS);
      const [firstMb, beforeUs] = [memory(), readCpuUs(pids) ?? NaN];
      await sleep(IDLE_MS);
      const percent = ((readCpuUs(pids) ?? NaN) - beforeUs) / (IDLE_MS * 10 * pids.length);
      return [name, percent.toFixed(1), firstMb, memory()];
    }),
  );
  const after = [SETTLE_MS, SETTLE_MS + IDLE_MS].map((ms) => `MB after ${ms / 1000} s`);
  return formatTable([
    ['idle groups', '% of a processor, each node', ...after],
    ...(await Promise.all(rows)),
  ]);
}

/** Kills a node and immediately writes to every group through the other nodes. */
export async function failoverTable(
  checkouts: readonly Checkout[],
  count: number,
  kills: number,
): Promise<string> {
  const rows = [
    [`${count} groups, ${kills} kills`],
    ['first write of a group'],
    ['... of one that the killed node led'],
    ['from its start until it leads a third again'],
  ];
  for (const [at, checkout] of checkouts.entries()) {
    const { allMs, ledMs, spreadMs } = await withHosts(checkout, count, (hosts) =>
      killInTurn(hosts, count, kills),
    );
    const headings = ['median, ms', 'p99, ms'].map((heading) => heading + suffixOf(checkout, at));
    const cells = [headings, percentiles(allMs), percentiles(ledMs), [whole(median(spreadMs)), '']];
    rows.forEach((row, i) => row.push(...cells[i]!));
  }
  return formatTable(rows);
}

async function killInTurn(hosts: Hosts, count: number, kills: number) {
  const allMs: number[] = [];
  const ledMs: number[] = [];
  const spreadMs: number[] = [];
  for (let kill = 0; kill < kills; kill += 1) {
    const victim = hosts[kill % hosts.length]!;
    await sleep(REST_MS);
    const leaders = await untilSpread(hosts);
    const tookMs = await killAndWrite(hosts, victim, count);
    say(`${victim.name} killed: all groups have written after ${whole(Math.max(...tookMs))} ms`);
    allMs.push(...tookMs);
    ledMs.push(...tookMs.filter((_, at) => leaders[at] === victim.place.id));
    const startedMs = performance.now();
    await victim.open();
    await untilSpread(hosts);
    spreadMs.push(performance.now() - startedMs);
  }
  return { allMs, ledMs, spreadMs };
}

async function killAndWrite(hosts: Hosts, victim: Host, count: number): Promise<number[]> {
  const tookMs = Array.from({ length: count }, () => NaN);
  const killedNs = process.hrtime.bigint();
  const killed = victim.kill();
  const write = async (host: Host, half: number): Promise<void> => {
    const numbers = [...tookMs.keys()].filter((at) => at % 2 === half);
    const doneNs = await host.ask('writeOnce', numbers);
    numbers.forEach((at, i) => (tookMs[at] = Number(doneNs[i]! - killedNs) / 1e6));
  };
  await Promise.all([killed, ...hosts.filter((host) => host !== victim).map(write)]);
  return tookMs;
}

function percentiles(values: readonly number[]): string[] {
  const sorted = values.toSorted((a, b) => a - b);
  return [0.5, 0.99].map((share) => whole(sorted[Math.ceil(sorted.length * share) - 1] ?? NaN));
}

export interface WriteLoad {
  readonly counts: readonly number[];
  /** Writers per node. */
  readonly writers: readonly number[];
  readonly seconds: number;
  readonly rounds: number;
}

/** The columns take turns; each cell is the median of the rounds. */
export async function writesTable(
  checkouts: readonly Checkout[],
  load: WriteLoad,
): Promise<string> {
  const setups = setupsOf(checkouts, load.counts);
  const rates = setups.map((): number[][] => []);
  for (let round = 0; round < load.rounds; round += 1) {
    for (const [column, { checkout, count, name }] of setups.entries()) {
      say(`writes to ${name}`);
      rates[column]!.push(await withHosts(checkout, count, (hosts) => writeRates(hosts, load)));
    }
  }
  const columns = rates.map(mediansOf);
  return formatTable([
    ['writers on each node', ...setups.map(({ name }) => `writes/s, groups: ${name}`)],
    ...load.writers.map((each, row) => [each, ...columns.map((all) => all[row]!)].map(whole)),
  ]);
}

/** Writes per second, for each number of writers. */
async function writeRates(hosts: Hosts, { writers, seconds }: WriteLoad): Promise<number[]> {
  const write = async (load: { writers: number; ms: number }): Promise<number> =>
    sum(await Promise.all(hosts.map((host) => host.ask('write', load))));
  await write({ writers: Math.min(...writers), ms: WARM_UP_MS });
  const rates: number[] = [];
  for (const each of writers)
    rates.push((await write({ writers: each, ms: seconds * 1000 })) / seconds);
  return rates;
}
