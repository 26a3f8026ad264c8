// Compares @bellwether/client with node-zookeeper-client on the same server.
import { execFileSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { buildsOf, type Build } from '../checkout.ts';
import { Ensemble } from '../ensemble.ts';
import { parseNumber } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say } from '../program.ts';
import { mediansOf } from '../report.ts';
import { findBellwether, findZooKeeper } from '../systems.ts';
import { formatTable, whole } from '../table.ts';
import type { Measured, Measurement } from './measure.ts';
import { SUBJECTS, type SubjectName } from './subjects.ts';

const WINDOWS = [1, 100, 1_000];
const OPERATIONS = ['get', 'set'] as const;
const PROCESS_MS_MAX = 120_000;

const USAGE = `Measures @bellwether/client and node-zookeeper-client, one after the other.

usage: npm run bench -- clients [options]
  --seconds N     length of each measurement (default 3)
  --rounds N      rounds; the table shows medians (default 1)
  --host H:P      measure against this server; otherwise some are started
  --nodes N       servers to start (default 3)
  --zookeeper     start Apache ZooKeeper, where it is installed, instead of Bellwether
  --against DIR   the client of another checkout too
  --write PART    write the table into that section of docs/performance.md
  --help          this text`;

/** A library, and the program that measures it. */
interface Library extends Build {
  readonly subject: SubjectName;
}

/** This client, node-zookeeper-client, then the client of the other checkout. */
function findLibraries(against: string | undefined): Library[] {
  const [ours, ...others] = buildsOf('clients/measure.js', against);
  return [
    ...SUBJECTS.map((subject) => ({ ...ours!, name: subject, subject })),
    ...others.map((build) => ({ ...build, subject: SUBJECTS[0]! })),
  ];
}

function resultOf(...args: readonly string[]): unknown {
  return JSON.parse(
    execFileSync(process.execPath, args, { encoding: 'utf8', timeout: PROCESS_MS_MAX }),
  );
}

/** Measures the libraries in turn and returns their medians. */
function measure(
  libraries: readonly Library[],
  what: Omit<Measurement, 'subject'>,
  rounds: number,
) {
  say(`${what.operation}, ${what.window} in flight`);
  const all = Array.from({ length: rounds }, () =>
    libraries.map(
      ({ script, subject }) => resultOf(script, JSON.stringify({ ...what, subject })) as Measured,
    ),
  );
  const medians = (figure: (measured: Measured) => number): number[] =>
    mediansOf(all.map((round) => round.map(figure)));
  return {
    rates: medians(({ operations, elapsedMs }) => (operations * 1_000) / elapsedMs),
    costs: medians(({ cpuUsPerOperation }) => cpuUsPerOperation),
  };
}

function rateCells([ours = 0, ...others]: readonly number[]): string[] {
  return [whole(ours), ...others.flatMap((rate) => [whole(rate), `${(ours / rate).toFixed(2)} x`])];
}

function compare(
  libraries: readonly Library[],
  host: string,
  seconds: number,
  rounds: number,
): string {
  const others = libraries.slice(1).map(({ name }) => name);
  const ratios = others.flatMap((name) => [name, 'ratio']);
  const rows = [['operation, in flight', 'ops/s', ...ratios, 'CPU us/op', ...others]];
  for (const operation of OPERATIONS) {
    let best = libraries.map(() => 0);
    for (const window of WINDOWS) {
      const { rates, costs } = measure(libraries, { host, operation, window, seconds }, rounds);
      best = best.map((rate, at) => Math.max(rate, rates[at]!));
      const costCells = costs.map((cost) => cost.toFixed(1));
      rows.push([`${operation}, ${whole(window)}`, ...rateCells(rates), ...costCells]);
    }
    rows.push([`${operation}, the best of each`, ...rateCells(best), ...libraries.map(() => '')]);
  }
  return formatTable(rows);
}

function compareMemory(): string {
  const script = fileURLToPath(new URL('memory.js', import.meta.url));
  const sizes = SUBJECTS.map((subject) => {
    const { bytes } = resultOf('--expose-gc', script, subject) as { bytes: number };
    return `${whole(bytes)} bytes with ${subject}`;
  });
  return `An operation in flight takes ${sizes.join(', ')}.`;
}

await runProgram(async () => {
  const { values } = parseArgs({
    options: {
      seconds: { type: 'string', default: '3' },
      rounds: { type: 'string', default: '1' },
      host: { type: 'string' },
      nodes: { type: 'string', default: '3' },
      zookeeper: { type: 'boolean', default: false },
      against: { type: 'string' },
      write: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return console.log(USAGE);
  const rounds = parseNumber('--rounds', values.rounds, 1, 100);
  const nodes = parseNumber('--nodes', values.nodes, 1, 100);
  if (values.write !== undefined) checkPart(values.write);
  const libraries = findLibraries(values.against);
  const run = (host: string): void => {
    const table = compare(libraries, host, Number(values.seconds), rounds);
    publish('clients', [table, compareMemory()], values.write);
  };
  if (values.host !== undefined) return run(values.host);
  const system = values.zookeeper ? findZooKeeper() : findBellwether();
  if ('missing' in system) throw new Error(system.missing);
  say(`starting ${system.name} ${system.version}`);
  const ensemble = await Ensemble.start(system, tmpdir(), undefined, nodes);
  try {
    run(ensemble.hosts[0]!);
  } finally {
    await ensemble.stop();
  }
});
