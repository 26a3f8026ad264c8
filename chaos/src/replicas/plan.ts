import { join } from 'node:path';
import { RandomSource } from '@bellwether/simulator';
import { watchResources } from '@bellwether/testbed';
import { BAD_JOBS } from './bad-jobs.ts';
import type { Deployment } from './deployment.ts';
import { nowMs } from './events.ts';
import { type Fault, FAULTS, strikeAlone, strikeSoon } from './faults.ts';
import { fullRestart, hostLoss, OUTAGES } from './outages.ts';
import { RELEASE_CHANGES, ROLLOUTS } from './rollouts.ts';
import type { Step } from './step.ts';
import { untilRedundant } from './waits.ts';
import { WITNESS_STEPS } from './witness-steps.ts';

/** Without `--steps`, no random step begins after these times. */
const LAST_START_MS = 75_000;
const LAST_LONG_START_MS = 45_000;
const OVERLAP_CHANCE = 0.6;

const stepOf = (fault: Fault): Step => ({
  name: fault.name,
  isPossible: (deployment) => fault.isPossible?.(deployment) ?? true,
  run: (deployment, random) => strikeAlone(deployment, random, fault),
});

const STEPS = [...ROLLOUTS, ...OUTAGES, ...BAD_JOBS, ...WITNESS_STEPS, ...FAULTS.map(stepOf)];
export const STEP_NAMES = STEPS.map(({ name }) => name);

/** The steps that can leave one replica running. */
const SPARING = [...ROLLOUTS, ...FAULTS]
  .map(({ name }) => name)
  .filter((name) => name !== 'rotate-secret')
  .concat('hanging-item', 'blocking-item');

const isSelected = ({ settings, lasting }: Deployment, name: string): boolean =>
  (settings.only?.includes(name) ?? true) && (lasting === undefined || SPARING.includes(name));

function withFault(step: Step, deployment: Deployment, random: RandomSource): Step {
  // With fewer replicas, the victim may be the only one that has the state.
  const sizeMin = deployment.settings.hasDisks ? deployment.redundantSize : 3;
  const allowsFatal = step.allowedFaults === 'all' && deployment.size >= sizeMin;
  const faults = FAULTS.filter((it) => allowsFatal || !it.isFatal).filter(
    (it) => isSelected(deployment, it.name) && stepOf(it).isPossible(deployment),
  );
  if (!step.allowedFaults || faults.length === 0 || !random.chance(OVERLAP_CHANCE)) return step;
  const fault = random.pick(faults);
  const run: Step['run'] = async (_, own) => {
    if (fault.isFatal) await untilRedundant(deployment);
    const strike = strikeSoon(deployment, own.fork('fault'), fault);
    return (await Promise.all([step.run(deployment, own), strike])).filter(Boolean).join(', ');
  };
  return { ...step, run };
}

/** Yields the opening, and then each possible step once before it repeats any. */
function* drawSteps(deployment: Deployment): Generator<Step> {
  const { seed, opening } = deployment.settings;
  const random = new RandomSource(seed, 'plan');
  const isPossible = (step: Step): boolean =>
    isSelected(deployment, step.name) && step.isPossible(deployment);
  for (const name of opening) yield* STEPS.filter((it) => it.name === name && isPossible(it));
  while (STEPS.some(isPossible)) {
    for (const step of random.shuffled(STEPS)) {
      if (isPossible(step)) yield withFault(step, deployment, random);
    }
  }
  throw new Error('no step of --only is possible here: change --layout, --size or --disks');
}

function* endure(deployment: Deployment, minutes: number): Generator<Step> {
  const { pid, service } = deployment.routed[0]!;
  deployment.lasting = service;
  const file = join(deployment.site.directory, 'logs', 'resources.jsonl');
  const directory = service.volume && join(service.volume.directory, 'data');
  const judge = watchResources({ pid, directory }, file);
  const endMs = nowMs() + minutes * 60_000;
  for (const step of drawSteps(deployment)) {
    if (nowMs() > endMs) break;
    yield step;
  }
  for (const problem of judge()) deployment.onProblem(problem);
}

/** The steps of a run. Each is drawn when the previous one has ended. */
export function* planSteps(deployment: Deployment): Generator<Step> {
  const { from, only, opening, steps = from === undefined ? undefined : 0 } = deployment.settings;
  const beganMs = nowMs();
  for (const change of from === undefined ? [] : RELEASE_CHANGES) {
    yield change;
    // The earlier release ignores the witness, so each upgrade adds it.
    if (deployment.isWitnessed && hostLoss.isPossible(deployment)) yield hostLoss;
  }
  const { endureMinutes } = deployment.settings;
  if (endureMinutes !== undefined) return yield* endure(deployment, endureMinutes);
  let count = 0;
  for (const step of drawSteps(deployment)) {
    const spentMs = steps === undefined && count >= opening.length ? nowMs() - beganMs : 0;
    if (count === steps || spentMs > LAST_START_MS) break;
    if (step.isLong && only === undefined && spentMs > LAST_LONG_START_MS) continue;
    count += 1;
    yield step;
  }
  if (only === undefined && fullRestart.isPossible(deployment)) yield fullRestart;
}
