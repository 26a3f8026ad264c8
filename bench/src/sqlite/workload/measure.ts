/* A load like an application's, at several sizes of its database. */
import { formatTable, whole } from '../../table.ts';
import { type Contestant, mediansByTurns } from '../rates.ts';
import { STATEMENT_TIMEOUT_MS, type View } from './connections.ts';
import { type Deployment, withDeployments } from './deployment.ts';
import { READS, WRITE_CYCLES } from './operations.ts';
import { type Places, withPlans } from './plans.ts';

/** V8 needs several of these turns to compile the ORM and the drivers. */
const WARM_UP_MS = 2000;
const WARM_UP_ALONE_MS = 100;
/** An operation alone gets this share of `--seconds`, but no less than the minimum. */
const ALONE_SHARE = 1 / 6;
const ALONE_MS_MIN = 400;
/** One process that waits for nothing has a steady rate sooner. */
const PLAIN_MS = 200;

interface Settings extends Places {
  readonly seconds: number;
  readonly rounds: number;
}

const headingsOf = ({ rows }: Settings): string[] => rows.map((it) => `${whole(it)} rows`);

function contestantsOf(deployment: Deployment, { seconds }: Settings): Contestant[] {
  const { name, system } = deployment.plan;
  const through = (view: View) => (round: number) => {
    const ms = round === 0 ? WARM_UP_MS : seconds * 1000;
    return deployment.takeTurn(() => deployment.mixRates(view, ms));
  };
  const variant: Contestant =
    system.kind === 'postgres'
      ? [`${name}, prepared statements`, through('prepared')]
      : [`${name}, statementTimeoutMs: ${STATEMENT_TIMEOUT_MS}`, through('limited')];
  return [[name, through('default')], variant];
}

async function measureMix(rivals: readonly Deployment[], settings: Settings): Promise<string> {
  const contestants = rivals.flatMap((it) => contestantsOf(it, settings));
  const medians = await mediansByTurns(contestants, settings.rounds, 'operations');
  return formatTable([
    ['whole load, operations per second', ...headingsOf(settings)],
    ...contestants.map(([name], at) => [name, ...medians[at]!.map(whole)]),
  ]);
}

/** For each operation, its median rate at each size. */
async function ratesAlone(deployment: Deployment, ms: number, rounds: number): Promise<number[][]> {
  const cycles = [...READS.map((read) => [read]), ...WRITE_CYCLES];
  const contestants = cycles.map((cycle): Contestant => {
    const names = cycle.map(({ name }) => name);
    const measure = async (round: number) =>
      (await deployment.cycleRates(names, round === 0 ? WARM_UP_ALONE_MS : ms)).flat();
    return [`${deployment.plan.name}, ${names.join('; ')}`, measure];
  });
  const medians = await deployment.takeTurn(() =>
    mediansByTurns(contestants, rounds, 'operations'),
  );
  const sizes = deployment.plan.shops.length;
  return cycles.flat().map((_, at) => medians.flat().slice(at * sizes, (at + 1) * sizes));
}

async function measureAlone(own: Deployment, plain: Deployment, settings: Settings) {
  const { seconds, rounds } = settings;
  const ours = await ratesAlone(own, Math.max(seconds * 1000 * ALONE_SHARE, ALONE_MS_MIN), rounds);
  const theirs = await ratesAlone(plain, PLAIN_MS, rounds);
  const spreadOf = (rates: number[]) => (Math.max(...rates) / Math.min(...rates)).toFixed(2);
  return formatTable([
    ['one operation, per second', ...headingsOf(settings), 'fastest / slowest', 'in plain SQLite'],
    ...[...READS, ...WRITE_CYCLES.flat()].map(({ name }, at) => [
      name,
      ...ours[at]!.map(whole),
      spreadOf(ours[at]!),
      spreadOf(theirs[at]!),
    ]),
  ]);
}

export function measureWorkload(settings: Settings): Promise<string> {
  return withPlans(settings, (plain, rivals) =>
    withDeployments([plain, ...rivals], settings.data, async ([onPlain, ...onRivals]) => {
      const mix = await measureMix(onRivals, settings);
      return `${mix}\n\n${await measureAlone(onRivals[0]!, onPlain!, settings)}`;
    }),
  );
}
