// The rates of maps, counters, rate limits and locks, beside those of Redis.
import { poll } from '@bellwether/testbed';
import { checkoutIn } from '../checkout.ts';
import { READY_TIMEOUT_MS } from '../limits.ts';
import { say } from '../program.ts';
import { median } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { LOAD } from './load.ts';
import { type Operation, type OperationName, OPERATIONS } from './operations.ts';
import { type Replica, withVoters } from './replicas.ts';
import { measurePySyncObj, withRedisWriters, type Writer } from './rivals.ts';

export interface RateOptions {
  readonly operations: readonly OperationName[];
  readonly rounds: number;
  readonly ms: number;
  readonly python: string;
  readonly against: string | undefined;
}

function writerOn(replica: Replica, name: string): Writer {
  return { name, measure: (operation, ms) => replica.ask('write', ms, operation) };
}

async function awaitEqualCopies(replicas: readonly Replica[]): Promise<void> {
  await poll('all copies of the map are equal', READY_TIMEOUT_MS, async () => {
    const digests = await Promise.all(replicas.map((one) => one.ask('digest')));
    return new Set(digests).size === 1 || undefined;
  });
}

/** The writers take turns, and a different one starts each round. Round 0 is a warm-up. */
async function tableOf(writers: readonly Writer[], options: RateOptions): Promise<string> {
  const rows = [['calls per second, 100 in flight', ...writers.map(({ name }) => name)]];
  for (const operation of options.operations) {
    const { title, leadInMs }: Operation = OPERATIONS[operation];
    const rates = writers.map((): number[] => []);
    for (let round = 0; round <= options.rounds; round++) {
      for (const turn of writers.keys()) {
        const at = (turn + round) % writers.length;
        const ms = round === 0 ? Math.min(LOAD.warmUpMs, 3 * options.ms) : options.ms;
        if (leadInMs !== undefined) await writers[at]!.measure(operation, leadInMs);
        const { rate, p99Ms } = await writers[at]!.measure(operation, ms);
        say(`${operation}, ${writers[at]!.name}: ${whole(rate)}/s, p99 ${p99Ms.toFixed(1)} ms`);
        if (round > 0) rates[at]!.push(rate);
      }
    }
    rows.push([title, ...rates.map((each) => whole(median(each)))]);
  }
  return formatTable(rows);
}

function withOtherCheckout(
  against: string | undefined,
  body: (writers: readonly Writer[]) => Promise<string>,
): Promise<string> {
  if (against === undefined) return body([]);
  const checkout = checkoutIn(against);
  return withVoters(([leader]) => body([writerOn(leader, checkout.name)]), {}, checkout);
}

export async function measureRates(options: RateOptions): Promise<string> {
  const parts = await withVoters(async (voters) => {
    const ours = [writerOn(voters[0], 'on the leader'), writerOn(voters[1], 'on a follower')];
    const table = await withOtherCheckout(options.against, (others) =>
      withRedisWriters((redis) => tableOf([...ours, ...others, ...redis], options)),
    );
    await awaitEqualCopies(voters);
    const ns = await voters[2].ask('read');
    return [table, `A map read among ${whole(LOAD.keys)} keys takes ${whole(ns)} ns.`];
  });
  if (options.operations.includes('set')) {
    parts.push(...(await measurePySyncObj(options.python, options.ms)));
  }
  return parts.join('\n\n');
}
