// `npm run simulate -- recipes`: runs many seeds in sequence.
import { parseArgs } from 'node:util';
import { simulateRecipes, type RecipeRun } from './recipe-simulation.ts';

const USAGE = `Runs the client's recipes in the simulator, one seed after the other.

usage: npm run simulate -- recipes [options]
  --seed N        the first seed (default 1); the only one, unless --seeds is given
  --seeds N       number of seeds (default 1)
  --minutes N     start no more seeds after N minutes
  --nodes N       servers (default 3)
  --clients N     clients, each of which uses every recipe (default 4)
  --safety-ms N   length of the fault phase, in virtual time (default 4000)
  --log           print the event log
  --help          this text`;

const PROGRESS_INTERVAL_MS = 10_000;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function add(total: Map<string, number>, counts: ReadonlyMap<string, number>): void {
  for (const [name, count] of counts) total.set(name, (total.get(name) ?? 0) + count);
}

function list(counts: ReadonlyMap<string, number>): string {
  return [...counts].map(([name, count]) => `${name} ${count}`).join(', ');
}

function describeFailure({ seed, wrong, recent }: RecipeRun, again: string): void {
  say(`seed ${seed} failed; to reproduce: npm run simulate -- recipes --seed ${seed} ${again}`);
  for (const line of recent) say(`  ${line}`);
  for (const what of wrong) say(`WRONG ${what}`);
}

function numberOf(name: string, given: string): number {
  const number = Number(given);
  if (number > 0) return number;
  throw new Error(`--${name} takes a number above 0: not '${given}'`);
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      seed: { type: 'string', default: '1' },
      seeds: { type: 'string', default: '1' },
      minutes: { type: 'string', default: 'Infinity' },
      nodes: { type: 'string', default: '3' },
      clients: { type: 'string', default: '4' },
      'safety-ms': { type: 'string', default: '4000' },
      log: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    say(USAGE);
    return 0;
  }
  const first = numberOf('seed', values.seed);
  const end = first + numberOf('seeds', values.seeds);
  const nodes = numberOf('nodes', values.nodes);
  const clients = numberOf('clients', values.clients);
  const safetyMs = numberOf('safety-ms', values['safety-ms']);
  const untilMs = performance.now() + numberOf('minutes', values.minutes) * 60_000;
  const again = `--nodes ${nodes} --clients ${clients} --safety-ms ${safetyMs}`;
  const [steps, faults] = [new Map<string, number>(), new Map<string, number>()];
  const sums = { runs: 0, failed: 0, sessions: 0, refused: 0, events: 0 };
  let reportedMs = performance.now();
  for (let seed = first; seed < end; seed++) {
    if (performance.now() > untilMs) break;
    const onLine = values.log ? { onLine: say } : {};
    const run = await simulateRecipes({ seed, nodes, clients, safetyMs, ...onLine });
    sums.runs++;
    sums.sessions += run.sessions - clients;
    sums.refused += run.refused;
    sums.events += run.events;
    add(steps, run.steps);
    add(faults, run.faults);
    if (run.wrong.length > 0) {
      sums.failed++;
      describeFailure(run, again);
    }
    if (performance.now() - reportedMs < PROGRESS_INTERVAL_MS) continue;
    reportedMs = performance.now();
    say(`${sums.runs} runs, ${sums.failed} failed`);
  }
  const { runs, failed, sessions, refused, events } = sums;
  say(`${runs} runs, ${failed} failed; ${events} events, ${sessions} sessions lost`);
  say(`steps: ${list(steps)}; ${refused} claims refused by token`);
  say(`faults: ${list(faults)}`);
  return failed === 0 ? 0 : 1;
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
