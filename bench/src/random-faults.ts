// Parts that fail at random, and the comparison of their downtime with `bellwether plan`.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Prediction, unavailabilityEstimate } from '@bellwether/availability';
import type { Heal } from '@bellwether/testbed';
import { machineMs } from './app/load.ts';
import { builtFile, checkoutsWith } from './checkout.ts';
import { say } from './program.ts';
import { formatTable } from './table.ts';

const STRATA = 8;
const DEVIATION_MAX = 0.25;

export const sum = (values: readonly number[]): number => values.reduce((all, it) => all + it, 0);

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

/** Uniform draws. Each run of STRATA covers the range evenly, which reduces the sampling error. */
export function drawsOf(name: string): () => number {
  let count = 0;
  const left: number[] = [];
  const random = (): number =>
    createHash('sha256').update(`${name} ${count++}`).digest().readUInt32BE() / 2 ** 32;
  return () => {
    if (left.length === 0) left.push(...Array(STRATA).keys());
    return (left.splice(Math.floor(random() * left.length), 1)[0]! + random()) / STRATA;
  };
}

/** Fails and repairs one part until `endMs`, whatever the others do. Resolves with its failures. */
export async function alternate(
  name: string,
  means: { readonly upMs: number; readonly downMs: number },
  endMs: number,
  fail: () => Promise<Heal>,
): Promise<number> {
  const [up, down] = [drawsOf(`${name} up`), drawsOf(`${name} down`)];
  const wait = async (meanMs: number, draw: number): Promise<boolean> => {
    const [ms, leftMs] = [-meanMs * Math.log(1 - draw), Math.max(0, endMs - machineMs())];
    return sleep(Math.min(ms, leftMs), ms < leftMs);
  };
  let failures = 0;
  for (; await wait(means.upMs, up()); failures++) {
    const heal = await fail();
    await wait(means.downMs, down());
    await heal();
  }
  return failures;
}

/** Runs a command of `bellwether plan`, and returns its share of downtime. */
export function predictionOf(command: string): number {
  const program = builtFile(checkoutsWith(undefined)[0]!, 'packages/bellwether/dist/cli.js');
  const json = execFileSync(process.execPath, [program, ...command.split(' '), '--json']);
  const { prediction } = JSON.parse(json.toString()) as { prediction: Prediction };
  say(`bellwether ${command}: down for ${percent(prediction.unavailability)}`);
  return prediction.unavailability;
}

/**
 * Returns a table, and sets the exit code if the prediction is too far off.
 *
 * @param outagesMs those of each cluster within `totalMs`
 */
export function comparison(
  what: string,
  predicted: number,
  outagesMs: readonly (readonly number[])[],
  totalMs: number,
): string {
  const { value, low, high } = unavailabilityEstimate(
    outagesMs.map((all) => ({ downMs: sum(all), totalMs })),
  );
  const deviation = predicted / value - 1;
  if (Math.abs(deviation) > DEVIATION_MAX) process.exitCode = 1;
  const interval = `${percent(low)} to ${percent(high)}`;
  return formatTable([
    ['', 'predicted', 'measured', '95 % interval', 'error of the prediction'],
    [what, percent(predicted), percent(value), interval, percent(deviation)],
  ]);
}
