import { writeFileSync } from 'node:fs';
import { UsageError } from '../options.ts';
import { checkPart, commandOf, writePart } from '../page.ts';
import { runProgram, say } from '../program.ts';
import { describeMachine } from '../report.ts';
import { inCheckout } from '../systems.ts';
import { measureSystem } from './measure.ts';
import { FAILOVER_USAGE, parseFailoverOptions, type FailoverOptions } from './options.ts';
import {
  formatFailovers,
  formatLinks,
  formatLoad,
  formatPhases,
  joined,
  type FailoverResult,
} from './report.ts';
import { FINDERS, type FailoverSystem } from './systems.ts';

function findSystems(options: FailoverOptions): FailoverSystem[] {
  const systems: FailoverSystem[] = [];
  for (const name of options.systems) {
    const found = FINDERS[name]();
    if (!('missing' in found)) systems.push(found);
    else say(`${name} is skipped: ${found.missing}`);
  }
  if (options.against !== undefined) {
    systems.push(inCheckout(FINDERS.bellwether() as FailoverSystem, options.against));
  }
  if (systems.length === 0) throw new UsageError('there is nothing to measure');
  return systems;
}

function report(results: readonly FailoverResult[], options: FailoverOptions): void {
  const tree = options.znodes === 0 ? '' : `, ${options.znodes.toLocaleString('en')} znodes`;
  const load = options.load === 0 ? '' : `, ${options.load} more writes in flight`;
  const title = `Longest time between two acknowledged writes through a surviving server${tree}${load}`;
  const tables = [formatFailovers, formatPhases, formatLinks, formatLoad].flatMap((format) =>
    results.map(format).filter((text) => text !== ''),
  );
  process.stdout.write(`${[describeMachine(), title, ...tables].join('\n\n')}\n`);
  if (options.part !== undefined) {
    const command = commandOf('failover', process.argv.slice(2));
    writePart(options.part, command, describeMachine(), [`${title}.`, ...tables].join('\n\n'));
  }
  if (options.jsonFile === undefined) return;
  const json = { machine: describeMachine(), options, results };
  writeFileSync(options.jsonFile, `${JSON.stringify(json, undefined, 2)}\n`);
}

/** @returns whether all systems were measured and no write was duplicated or lost */
async function main(): Promise<boolean> {
  const options = parseFailoverOptions(process.argv.slice(2));
  if (options === 'help') {
    process.stdout.write(`${FAILOVER_USAGE}\n`);
    return true;
  }
  if (options.part !== undefined) checkPart(options.part);
  const systems = findSystems(options);
  const found = new Map<FailoverSystem, FailoverResult>();
  let isComplete = true;
  for (const system of Array.from({ length: options.clusters }, () => systems).flat()) {
    try {
      const [earlier, result] = [found.get(system), await measureSystem(system, options, say)];
      found.set(system, earlier === undefined ? result : joined(earlier, result));
    } catch (error) {
      // Keep the results of the other systems.
      say(`${system.name} is skipped: ${(error as Error).message}`);
      isComplete = false;
    }
  }
  const results = [...found.values()];
  report(results, options);
  return isComplete && results.every(isSound);
}

function isSound({ cases, links, load }: FailoverResult): boolean {
  const rounds = [...cases, ...links].flatMap((each) => each.rounds as readonly Checked[]);
  const all = load === undefined ? rounds : [...rounds, load];
  return all.every(({ doubled, lost }) => doubled + lost === 0);
}

interface Checked {
  readonly doubled: number;
  readonly lost: number;
}

await runProgram(async () => {
  if (!(await main())) process.exitCode = 1;
});
