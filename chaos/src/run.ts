import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RandomSource } from '@bellwether/simulator';
import {
  describeEnvironment,
  environmentWith,
  installCommit,
  installPackage,
  watchResources,
  whyNoNetworks,
} from '@bellwether/testbed';
import type { Command, Environment } from '@bellwether/testbed';
import { Artefacts, readHistory } from './artefacts.ts';
import { Checker } from './checker.ts';
import { ROUNDS_PER_CLUSTER, TRAIT_CHANCE } from './limits.ts';
import { loseMajority } from './lost-majority.ts';
import type { FaultName } from './nemesis/fault-names.ts';
import { missingFaults } from './nemesis/nemesis.ts';
import type { Strike } from './nemesis/schedule.ts';
import { ChaosCluster } from './nodes/chaos-cluster.ts';
import type { ChaosNode } from './nodes/chaos-node.ts';
import { parseOptions, USAGE, UsageError, type ChaosOptions } from './options.ts';
import { brokenPromises, runRound, type RoundResult } from './round.ts';
import { formatSummary, Tally } from './summary.ts';

const EXIT = { fine: 0, found: 1, usage: 2, impossible: 77, interrupted: 130 } as const;

const say = (text: string): void => void process.stdout.write(`${text}\n`);

/** Returns the CLI of the build given with `--packages`, if any. */
function findCli({ packages }: ChaosOptions): string | undefined {
  if (packages === undefined) return undefined;
  const cli = join(packages, 'bellwether', 'dist', 'cli.js');
  if (existsSync(cli)) return cli;
  throw new UsageError(`${cli} does not exist: build first (npm run build)`);
}

function showStrike({ fault, durationMs }: Strike, { id }: ChaosNode): void {
  const seconds = (durationMs / 1000).toFixed(1);
  const length = durationMs === Infinity ? 'until it is reported' : `for ${seconds} s`;
  say(`  ${fault} at node ${id} ${length}`);
}

function showRound({ round, counts, skipped, healedMs, failures }: RoundResult): void {
  const { done, failed, indeterminate } = counts;
  const outcome = failures.length === 0 ? 'nothing found' : 'FAILED';
  say(
    `round ${round}: ${done} answered, ${failed} failed, ${indeterminate} indeterminate, ` +
      `${skipped} faults skipped, recovered after ${(healedMs / 1000).toFixed(1)} s: ${outcome}`,
  );
}

/** Checks a saved history. Returns true if it is correct. */
function judgeAgain(file: string): boolean {
  const failures = brokenPromises({ records: readHistory(file), problems: [] });
  for (const { what } of failures) say(what);
  say(failures.length === 0 ? 'nothing was found' : `${failures.length} FAILURES`);
  return failures.length === 0;
}

/** State shared by all clusters of a run. */
interface Run {
  readonly options: ChaosOptions;
  readonly artefacts: Artefacts;
  readonly tally: Tally;
  readonly random: RandomSource;
  readonly untilMs: number;
  readonly earlier: Command | undefined;
}

/** Draws an environment. The trait `installed` applies only to this checkout's build. */
function drawEnvironment({ options, random }: Run, firstRound: number): Environment {
  const draws = random.fork(`environment ${firstRound}`);
  return environmentWith((trait) => {
    const isWanted = options.traits?.includes(trait) ?? draws.chance(TRAIT_CHANCE);
    return isWanted && (options.packages === undefined || trait !== 'installed');
  });
}

function faultsOf(cluster: ChaosCluster, options: ChaosOptions): readonly FaultName[] {
  const missing = missingFaults(cluster);
  for (const [fault, reason] of missing) {
    if (options.faults.includes(fault)) say(`unavailable: ${fault}: ${reason}`);
  }
  const faults = options.faults.filter((fault) => !missing.has(fault));
  if (faults.length === 0 && !options.losesMajority)
    throw new UsageError('none of the faults is available here');
  return faults;
}

function keepRunning(node: ChaosNode, { directory }: Artefacts): () => readonly string[] {
  node.isLasting = true;
  return watchResources(
    { pid: node.pid!, directory: node.dataDirectory },
    join(directory, 'resources.jsonl'),
  );
}

/** Runs rounds until the cluster's limit is reached, the time is up, or one fails. */
async function runRounds(cluster: ChaosCluster, run: Run, firstRound: number): Promise<boolean> {
  const { options, artefacts, tally, untilMs } = run;
  const { roundMs } = options;
  const faults = faultsOf(cluster, options);
  const checker = new Checker();
  let judgeResources: (() => readonly string[]) | undefined;
  for (
    let round = firstRound;
    options.endures || round < firstRound + ROUNDS_PER_CLUSTER;
    round += 1
  ) {
    if (round > firstRound && performance.now() >= untilMs) break;
    say(`round ${round}`);
    const random = run.random.fork(`round ${round}`);
    const opening = async (): Promise<void> => {
      if (round !== firstRound) return;
      if (options.from !== undefined) await cluster.upgrade();
      if (options.endures) judgeResources = keepRunning(cluster.nodes[0]!, artefacts);
    };
    const onStrike = showStrike;
    const result = await runRound({
      round,
      cluster,
      checker,
      random,
      faults,
      roundMs,
      onStrike,
      opening,
    });
    tally.add(result);
    showRound(result);
    if (options.keep || result.failures.length > 0) artefacts.addRound(result);
    if (result.failures.length > 0) return false;
  }
  const asked = cluster.ports.map((port) => checker.findChanges(cluster.nodes, port));
  const changes = [...(await Promise.all(asked)).flat(), ...(judgeResources?.() ?? [])];
  tally.fail(
    0,
    changes.map((what) => ({ kind: 'broken promise', what })),
  );
  if (changes.length > 0 || !options.losesMajority) return changes.length === 0;
  const startedMs = performance.now();
  const failures = await loseMajority(cluster, checker, run.random.fork(`recovery ${firstRound}`));
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
  say(
    `lost majority and recover, ${seconds} s: ${failures.length === 0 ? 'nothing found' : 'FAILED'}`,
  );
  tally.fail(0, failures);
  return failures.length === 0;
}

/** Runs one cluster, in its own environment, from start to end. */
async function runCluster(run: Run, firstRound: number): Promise<boolean> {
  const { options, artefacts } = run;
  const directory = artefacts.addCluster(firstRound);
  const environment = drawEnvironment(run, firstRound);
  const cli = findCli(options);
  const cluster = await ChaosCluster.start({
    nodes: options.nodes,
    directory,
    environment,
    cli,
    earlier: run.earlier,
  });
  try {
    say(`environment: ${describeEnvironment(cluster.deployment.environment)}`);
    const isFine = await runRounds(cluster, run, firstRound);
    if (!isFine || options.keep) await cluster.save();
    return isFine;
  } finally {
    await cluster.destroy();
  }
}

async function runClusters(run: Run): Promise<boolean> {
  for (let round = 1; round === 1 || performance.now() < run.untilMs; round += ROUNDS_PER_CLUSTER) {
    if (!(await runCluster(run, round))) return false;
  }
  return true;
}

async function prove(options: ChaosOptions): Promise<number> {
  const reason = whyNoNetworks();
  if (reason !== undefined) {
    say(`the chaos proof is skipped: ${reason}`);
    return EXIT.impossible;
  }
  if (findCli(options) === undefined) installPackage();
  const old = options.from === undefined ? undefined : installCommit(options.from);
  const earlier: Command | undefined = old && [old.node, old.program];
  const artefacts = new Artefacts(options.directory);
  const tally = new Tally();
  let isFine = false;
  try {
    say(`seed ${options.seed}, ${options.nodes} nodes, in ${artefacts.directory}`);
    const random = new RandomSource(options.seed, 'chaos');
    const untilMs = performance.now() + options.minutes * 60_000;
    isFine = await runClusters({ options, artefacts, tally, random, untilMs, earlier });
  } finally {
    if (!isFine || options.keep) {
      artefacts.keep();
      say(`kept: ${artefacts.directory}`);
    }
  }
  const summary = tally.summary(options);
  say(formatSummary(summary));
  if (options.jsonFile !== undefined) {
    writeFileSync(options.jsonFile, `${JSON.stringify(summary, undefined, 2)}\n`);
  }
  return isFine ? EXIT.fine : EXIT.found;
}

async function main(): Promise<number> {
  const options = parseOptions(process.argv.slice(2));
  if (options === 'help') {
    say(USAGE);
    return EXIT.fine;
  }
  if (options.judgeFile !== undefined) {
    return judgeAgain(options.judgeFile) ? EXIT.fine : EXIT.found;
  }
  return prove(options);
}

// The 'exit' handlers stop everything that was started.
process.on('SIGINT', () => process.exit(EXIT.interrupted));
process.on('SIGTERM', () => process.exit(EXIT.interrupted));
try {
  process.exit(await main());
} catch (error) {
  const isUsage = error instanceof UsageError;
  process.stderr.write(`chaos: ${isUsage ? error.message : String((error as Error).stack)}\n`);
  if (isUsage) process.stderr.write('--help shows the options\n');
  process.exit(isUsage ? EXIT.usage : EXIT.found);
}
