/* `npm run proof -- replicas`: see chaos/README.md. */
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RandomSource } from '@bellwether/simulator';
import {
  whyNoApiServer,
  whyNoCertificates,
  whyNoFailingDisks,
  whyNoNetworks,
  whyNoWallClocks,
} from '@bellwether/testbed';
import { Deployment } from './deployment.ts';
import { nowMs } from './events.ts';
import { Items } from './items.ts';
import { readOptions, USAGE } from './options.ts';
import { planSteps, STEP_NAMES } from './plan.ts';
import {
  describeCoverage,
  runsBeyondConcurrency,
  surplusRuns,
  ticksClaimedTwice,
  tokensThatWentBack,
} from './promises.ts';
import { Releases, whyNoPm2 } from './releases.ts';
import { describeSettings, drawSettings, type Settings, usesPm2 } from './settings.ts';
import { Site } from './site.ts';
import type { Step } from './step.ts';
import { Traffic } from './traffic.ts';
import { untilSettled } from './waits.ts';

const EXIT = { fine: 0, found: 1, usage: 2, impossible: 77, interrupted: 130 } as const;
const PROBLEMS_SHOWN = 20;
/** A write that was acknowledged this long before a step has reached every survivor. */
const LATEST_MS = 1_000;
/** With `--endure`, writes are checked after every step for this long, and then deleted. */
const KEPT_MS = 180_000;

/** Runs a step, waits for the cluster to settle, and checks the state of every replica. */
async function runStep(
  step: Step,
  deployment: Deployment,
  traffic: Traffic,
  random: RandomSource,
): Promise<string> {
  const beganMs = nowMs();
  const { failed } = traffic;
  traffic.slowestMs = { write: 0, lock: 0 };
  await deployment.site.witness?.account.rotate();
  const remark = await step.run(deployment, random);
  await untilSettled(deployment);
  await traffic.drain();
  const { excuses, events, site, services } = deployment;
  const hasRestarted = events.find('error', beganMs).some((it) => it.code === 'CLUSTER_RESTARTED');
  const mayHaveLost = hasRestarted && excuses.restart === 'latest writes';
  if (excuses.emptyStart) traffic.forgetSince(0);
  else if (mayHaveLost) traffic.forgetSince(beganMs - LATEST_MS);
  for (const replica of deployment.routed) await traffic.audit(replica);
  await traffic.items.audit();
  if (deployment.lasting) await traffic.prune(deployment.routed[0]!, beganMs - KEPT_MS);
  if (!excuses.emptyStart && !mayHaveLost) {
    const problems = surplusRuns(events.find('run', beganMs), events.find('threw', beganMs));
    for (const problem of problems) deployment.onProblem(problem);
  }
  deployment.excuses = {};
  site.keepVolumes(services.map(({ volume }) => volume));
  const seconds = ((nowMs() - beganMs) / 1_000).toFixed(1);
  const { write, lock } = traffic.slowestMs;
  const slowest = `slowest write ${write.toFixed(0)} ms, lock ${lock.toFixed(0)} ms`;
  return `${remark ? ` (${remark})` : ''}: ${seconds} s, ${slowest}, ${traffic.failed - failed} failed`;
}

async function runSteps(deployment: Deployment): Promise<void> {
  const { settings, problems, onFailed, onProblem } = deployment;
  for (const size of settings.sizes) deployment.add({ size });
  await untilSettled(deployment);
  const random = new RandomSource(settings.seed, 'traffic');
  const traffic = new Traffic({
    replicas: () => deployment.routed,
    items: new Items(deployment),
    random,
    hasUploads: settings.endureMinutes !== undefined,
    onFailed,
    onProblem,
  });
  let count = 0;
  try {
    for (const step of planSteps(deployment)) {
      const title = `step ${(count += 1)}, ${deployment.size} replicas: ${step.name}`;
      deployment.trace(title);
      const own = new RandomSource(settings.seed, `step ${count}`);
      const outcome = await runStep(step, deployment, traffic, own).catch((error: Error) => {
        onProblem(error.message);
        return ': failed';
      });
      console.log(title + outcome);
      if (problems.length > 0) return;
    }
  } finally {
    await traffic.stop();
    const { answered, failed, acknowledgedWrites, paidBookings, items } = traffic;
    const writes = `${acknowledgedWrites} writes (${paidBookings} in the shop, ${items.acknowledged} items)`;
    console.log(`${answered} requests answered, ${failed} failed, ${writes}`);
  }
}

/** @returns the problems that it has found */
async function prove(settings: Settings, directory: string): Promise<readonly string[]> {
  const releases = new Releases(directory, settings);
  const site = await Site.create(directory, settings, new RandomSource(settings.seed, 'site'));
  const deployment = new Deployment(settings, site, releases);
  await runSteps(deployment).catch((error: Error) => deployment.onProblem(error.message));
  const problems = [...deployment.problems];
  await deployment.destroy();
  const { events, splits } = deployment;
  const [ticks, samples] = [events.find('tick'), events.find('token')];
  console.log(`${events.find('started').length} processes, ${describeCoverage(ticks, samples)}`);
  return [
    ...tokensThatWentBack(samples, splits),
    ...ticksClaimedTwice(ticks, splits),
    ...runsBeyondConcurrency(samples, splits),
    ...problems,
  ];
}

function whyImpossible(settings: Settings): string | false | undefined {
  return (
    whyNoNetworks() ||
    (settings.hasWitness && whyNoApiServer()) ||
    (usesPm2(settings) ? whyNoPm2() : settings.hasDisks && whyNoFailingDisks()) ||
    (settings.hasWrongClocks && whyNoWallClocks()) ||
    (settings.security === 'certificates' && whyNoCertificates())
  );
}

async function main(args: string[]): Promise<number> {
  if (args.includes('--help')) {
    console.log(`${USAGE}: ${STEP_NAMES.join(', ')}`);
    return EXIT.fine;
  }
  let settings: Settings;
  try {
    settings = drawSettings(readOptions(args, STEP_NAMES));
  } catch (error) {
    console.log(`${(error as Error).message}\n${USAGE}`);
    return EXIT.usage;
  }
  const reason = whyImpossible(settings);
  if (reason) {
    console.log(`the proof is skipped: ${reason}`);
    return EXIT.impossible;
  }
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-replicas-'));
  mkdirSync(join(directory, 'logs'));
  console.log(`${describeSettings(settings)}; logs in ${join(directory, 'logs')}`);
  const problems = await prove(settings, directory);
  for (const problem of problems.slice(0, PROBLEMS_SHOWN)) console.log(problem);
  console.log(problems.length === 0 ? 'nothing found' : `${problems.length} PROBLEMS`);
  return problems.length === 0 ? EXIT.fine : EXIT.found;
}

// The network's 'exit' handler ends the replicas.
process.on('SIGINT', () => process.exit(EXIT.interrupted));
process.on('SIGTERM', () => process.exit(EXIT.interrupted));
process.exit(await main(process.argv.slice(2)));
