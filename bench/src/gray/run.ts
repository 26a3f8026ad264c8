import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { Ensemble } from '../ensemble.ts';
import { whatWentWrong } from '../failover/measure.ts';
import { findFailoverSystems, SYSTEMS, type FailoverSystem } from '../failover/systems.ts';
import { GRAY_FAULT_MS } from '../limits.ts';
import { checkDirectory, checkJsonFile, parseNumber, select } from '../options.ts';
import { checkPart } from '../page.ts';
import { publish, runProgram, say, sayLogs } from '../program.ts';
import type { Missing } from '../systems.ts';
import { whole } from '../table.ts';
import { APP_SYSTEM } from './app-system.ts';
import { FOLLOWER_CASES, GRAY_CASES, type GrayCase } from './cases.ts';
import { formatGray } from './report.ts';
import type { GrayRound } from './result.ts';
import { runGrayRound } from './round.ts';
import { makeGraySite, type GraySite } from './site.ts';

const CASES = [...GRAY_CASES, ...FOLLOWER_CASES];
const SYSTEM_NAMES = ['app', ...SYSTEMS] as const;

const USAGE = `Measures writes while links are cut or lossy, or a server is slow or frozen.
Apache ZooKeeper and etcd are measured too if they are installed. Needs Linux and root.

usage: npm run bench -- gray [options]
  --only CASE,...   "link" selects all with that prefix (default: all but follower-...)
  --system NAME,... of: ${SYSTEM_NAMES.join(', ')} (default: all)
  --rounds N        of each case, each on a new cluster (default 1)
  --against DIR     measure another checkout too
  --logs            print the servers' logs after each round
  --data DIR        where the servers' temporary directories are made (default ${tmpdir()})
  --json FILE       write every round to FILE too
  --write PART      write the table into that section of docs/performance.md
  --help            this text

${CASES.map(({ name, title }) => `  ${name.padEnd(18)}${title}`).join('\n')}

A fault lasts up to ${GRAY_FAULT_MS / 1000} s, and a round 8 to 25 s.
The exit code is 1 if a round could not be completed, or a write was doubled or lost.`;

const DEFINITIONS = {
  only: { type: 'string' },
  system: { type: 'string' },
  rounds: { type: 'string', default: '1' },
  against: { type: 'string' },
  logs: { type: 'boolean', default: false },
  data: { type: 'string', default: tmpdir() },
  json: { type: 'string' },
  write: { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

/** One round of one case. */
interface Plan {
  readonly grayCase: GrayCase;
  readonly number: number;
  readonly directory: string;
  readonly areLogsShown: boolean;
}

function selectCases(only: string | undefined): readonly GrayCase[] {
  if (only === undefined) return GRAY_CASES;
  const names = select(
    '--only',
    CASES.map(({ name }) => name),
    only,
  );
  return CASES.filter(({ name }) => names.includes(name));
}

function selectSystems(given: string | undefined, against: string | undefined): FailoverSystem[] {
  const names = select('--system', SYSTEM_NAMES, given);
  const servers = names.filter((name) => name !== 'app');
  const found =
    servers.length > 0 || against !== undefined ? findFailoverSystems(servers, against) : [];
  return names.includes('app') ? found.toSpliced(1, 0, APP_SYSTEM) : found;
}

/**
 * The groups of systems that run at the same time. The pauses of ZooKeeper and etcd are seconds of
 * waiting for timeouts, so they can share the machine. Anything finer is measured alone.
 */
function turnsOf(systems: readonly FailoverSystem[], { observes }: GrayCase): FailoverSystem[][] {
  const together = observes === 'latency' ? [] : systems.filter((it) => !it.runsOnNodeJs);
  const alone = systems.filter((system) => !together.includes(system));
  return [...alone.map((system) => [system]), together];
}

/** Creating or destroying a site blocks this process, so no client writes meanwhile. */
async function measureTogether(
  systems: readonly FailoverSystem[],
  plan: Plan,
): Promise<PromiseSettledResult<GrayRound>[]> {
  const { grayCase, directory } = plan;
  const sites = await Promise.all(
    systems.map(() => makeGraySite(grayCase.nodes, grayCase.modelled, directory)),
  );
  const outcomes = await Promise.allSettled(systems.map((it, at) => measure(it, sites[at]!, plan)));
  for (const site of sites) if (!('missing' in site)) site.destroy();
  return outcomes;
}

/** Every round has a new cluster, since timeouts and routes remember earlier faults. */
async function measure(
  system: FailoverSystem,
  site: GraySite | Missing,
  { grayCase, number, directory, areLogsShown }: Plan,
): Promise<GrayRound> {
  if ('missing' in site) throw new Error(site.missing);
  const ensemble = await Ensemble.start(system, directory, site, grayCase.nodes);
  try {
    return await runGrayRound({ system, ensemble, site }, grayCase, number);
  } finally {
    if (areLogsShown) sayLogs(ensemble.outputs);
    await ensemble.destroy();
  }
}

/** Runs one round of one case on each system, and returns those that could be completed. */
async function measureAll(
  systems: readonly FailoverSystem[],
  plan: Plan,
): Promise<ReadonlyMap<FailoverSystem, GrayRound>> {
  const rounds = new Map<FailoverSystem, GrayRound>();
  for (const turn of turnsOf(systems, plan.grayCase)) {
    for (const [at, outcome] of (await measureTogether(turn, plan)).entries()) {
      const what = `${turn[at]!.name}, ${plan.grayCase.name}`;
      if (outcome.status === 'rejected') {
        say(`${what} is not measured: ${(outcome.reason as Error).message}`);
      } else {
        say(`${what}: ${describe(outcome.value)}`);
        rounds.set(turn[at]!, outcome.value);
      }
    }
  }
  return rounds;
}

function describe(round: GrayRound): string {
  const { roles, clients, leaderChangesAtMs } = round;
  const pauses = clients.map(({ id, pauseMs }) => `${whole(pauseMs)} ms at ${id}`).join(', ');
  const changes = leaderChangesAtMs.map((ms) => `, new leader after ${whole(ms)} ms`).join('');
  const who = `leader ${roles.leader}, follower ${roles.chosen}`;
  return `${who}; pauses ${pauses}${changes}${whatWentWrong(round)}`;
}

await runProgram(async () => {
  const { values } = parseArgs({ options: DEFINITIONS });
  if (values.help) return void process.stdout.write(`${USAGE}\n`);
  const cases = selectCases(values.only);
  const rounds = parseNumber('--rounds', values.rounds, 1, 1_000);
  const setting = { directory: checkDirectory('--data', values.data), areLogsShown: values.logs };
  if (values.json !== undefined) checkJsonFile(values.json);
  if (values.write !== undefined) checkPart(values.write);
  const systems = selectSystems(values.system, values.against);
  const results = systems.map(({ name, version }) => {
    const byCase: Record<string, GrayRound[]> = {};
    return { system: `${name} ${version}`.trim(), rounds: byCase };
  });
  for (const grayCase of cases) {
    // An application has no other server to move to.
    const able = systems.filter((it) => it !== APP_SYSTEM || !grayCase.hasRoamingClient);
    for (let number = 0; number < rounds; number += 1) {
      const measured = await measureAll(able, { ...setting, grayCase, number });
      for (const [at, system] of systems.entries()) {
        if (!able.includes(system)) continue;
        const round = measured.get(system);
        if (round !== undefined) (results[at]!.rounds[grayCase.name] ??= []).push(round);
        if (round === undefined || round.doubled + round.lost > 0) process.exitCode = 1;
      }
    }
  }
  publish('gray', [formatGray(cases, results)], values.write);
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(results)}\n`);
});
