import { writeFileSync } from 'node:fs';
import { atDistance } from './distance.ts';
import { Ensemble, LOOPBACK, type System } from './ensemble.ts';
import { FLOOR } from './floor/system.ts';
import { NODES } from './limits.ts';
import { openDashboards } from './dashboards.ts';
import { parseOptions, USAGE, type Options } from './options.ts';
import { checkPart, commandOf, writePart } from './page.ts';
import { runProgram, say } from './program.ts';
import { describeMachine, formatRatios, formatResults, type SystemResult } from './report.ts';
import { scrape } from './scraping.ts';
import { findBellwether, findSystems, inCheckout } from './systems.ts';
import { type Contestant, measureByTurns } from './turns.ts';

async function start(system: System, options: Options): Promise<Ensemble> {
  say(`starting ${system.name} ${system.version}`);
  const { dataDirectory, distanceMs, tls } = options;
  const placed = distanceMs === 0 ? system : await atDistance(system, distanceMs);
  return await Ensemble.start(placed, dataDirectory, LOOPBACK, NODES, tls ? 'tls' : 'plain');
}

function contestantOf(
  { name, version }: System,
  ensemble: Ensemble,
  between: 'runs' | 'frozen',
): Contestant {
  const signalAll = (signal: 'SIGSTOP' | 'SIGCONT'): void => {
    if (between === 'frozen') for (const server of ensemble.servers) server.signal(signal);
  };
  signalAll('SIGSTOP');
  return {
    name,
    version,
    beginTurn: async () => {
      signalAll('SIGCONT');
      await ensemble.waitUntilReady();
      // A single client uses the first host, so the result must not depend on which node leads.
      return { hosts: await ensemble.followersFirst(), pids: ensemble.pids, tls: ensemble.tls };
    },
    endTurn: () => {
      ensemble.assertRunning();
      signalAll('SIGSTOP');
    },
  };
}

async function measureAlone(system: System, options: Options): Promise<SystemResult[]> {
  const ensemble = await start(system, options);
  const isAsked = options.metrics && system.name === 'Bellwether';
  const stopScraping = isAsked
    ? scrape(ensemble.metricsHosts, ({ message }) => say(`scraping failed: ${message}`))
    : undefined;
  const closeDashboards =
    system.name === 'Bellwether'
      ? openDashboards(ensemble.adminHosts, options.dashboards, ({ message }) => {
          say(`a dashboard failed: ${message}`);
        })
      : undefined;
  try {
    return await measureByTurns([contestantOf(system, ensemble, 'runs')], options);
  } finally {
    stopScraping?.();
    closeDashboards?.();
    await ensemble.stop();
  }
}

/**
 * The ensembles run until this process exits. ZooKeeper is not frozen between turns: it is nearly
 * free when idle, and freezing would make it lose its leader.
 */
async function measureTogether(
  systems: readonly System[],
  options: Options,
): Promise<SystemResult[]> {
  const contestants: Contestant[] = [];
  for (const system of systems) {
    const between = system.name === 'ZooKeeper' ? 'runs' : 'frozen';
    contestants.push(contestantOf(system, await start(system, options), between));
  }
  return await measureByTurns(contestants, options);
}

async function measureAll(options: Options): Promise<SystemResult[]> {
  if (options.hosts.length > 0) {
    const turns = { beginTurn: () => Promise.resolve(options), endTurn: () => undefined };
    return await measureByTurns(
      [{ name: options.hosts.join(','), version: '', ...turns }],
      options,
    );
  }
  const lines = options.linearizable ? ['bellwether.reads=linearizable'] : [];
  const ours = (): System => findBellwether(options.metrics ? 'enabled' : 'disabled', lines);
  const systems = findSystems(options.systems, ours);
  if (options.floor) systems.push(FLOOR);
  if (options.linearizable) {
    systems.push({ ...findBellwether(), name: 'with sequential reads', version: '' });
  }
  if (options.against !== undefined) systems.push(inCheckout(ours(), options.against));
  const isCompared = options.floor || options.linearizable || options.against !== undefined;
  // A frozen cluster cannot answer a scraper or a dashboard.
  const isObserved = options.metrics || options.dashboards > 0;
  if (isCompared || (systems.length > 1 && !isObserved))
    return await measureTogether(systems, options);
  const results: SystemResult[] = [];
  for (const system of systems) results.push(...(await measureAlone(system, options)));
  return results;
}

function describeRun(options: Options): string {
  const warmUp = options.warmUp ? 'after a warm-up round' : 'without a warm-up';
  const rounds = options.rounds === 1 ? '1 round' : `median of ${options.rounds} rounds`;
  const { seconds, processes } = options;
  return `${seconds} s each, ${rounds} ${warmUp}, ${processes} client processes`;
}

function report(results: readonly SystemResult[], options: Options): void {
  // Another checkout appears only in the ratio table.
  const tables = results
    .slice(0, options.against === undefined ? undefined : -1)
    .map(formatResults);
  const [ours, ...others] = results;
  tables.push(...others.map((theirs) => formatRatios(ours!, theirs)));
  if (process.platform !== 'linux') tables.push("The servers' CPU time is known on Linux only.");
  const machine = `${describeMachine()}; ${describeRun(options)}`;
  process.stdout.write(`${[machine, ...tables].join('\n\n')}\n`);
  if (options.part !== undefined) {
    const command = commandOf(undefined, process.argv.slice(2));
    writePart(options.part, command, machine, tables.join('\n\n'));
  }
  if (options.jsonFile === undefined) return;
  const { seconds, rounds, processes } = options;
  const json = { machine: describeMachine(), seconds, rounds, processes, results };
  writeFileSync(options.jsonFile, `${JSON.stringify(json, undefined, 2)}\n`);
}

async function main(): Promise<void> {
  const options = parseOptions(process.argv.slice(2));
  if (options === 'help') {
    process.stdout.write(`${USAGE}\n`);
    return;
  }
  if (options.part !== undefined) checkPart(options.part);
  report(await measureAll(options), options);
}

await runProgram(main);
