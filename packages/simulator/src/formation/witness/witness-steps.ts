import { TROUBLES } from '../../witness/simulated-witness.ts';
import type { Deployment } from '../deployment.ts';
import { drawFault, strikeSoon } from '../faults.ts';
import { COMMON_STEPS, type Step } from '../steps.ts';
import { until, untilServing } from '../waits.ts';
import { namesOf } from './checks.ts';
import { FOUNDING_STEPS } from './founding-steps.ts';
import { OLD_DISKS } from './old-disks.ts';
import { PAIR_STEPS } from './pair-steps.ts';
import { RECORD_STEPS } from './record-steps.ts';

const DEPLOYS = ['rolling-deploy', 'rolling-restart', 'failed-rollout', 'scale'];

/** Without disks and its witness, a cluster stops if discovery lists a missing replica for long. */
const isPrompt = ({ settings }: Deployment): boolean =>
  settings.isDurable || (settings.layout === 'pods' && settings.dnsLagMsMax <= 500);

/** One of two that must keep its vote takes the majority with it, as without a witness. */
const losesMajority = ({ name }: Step, { settings, pods }: Deployment): boolean =>
  name === 'rolling-restart' && !settings.isDurable && pods.length === settings.minCopies;

function duringOutage(step: Step): Step {
  return {
    ...step,
    name: `${step.name}-in-outage`,
    allowsFault: false,
    isPossible: (it) => step.isPossible(it) && isPrompt(it),
    *run(deployment) {
      const { witness, random } = deployment;
      const end = witness!.disturb(random.pick(['down', 'silent', 'forbidden'] as const));
      yield random.pick([0, 8_000]);
      yield* step.run(deployment);
      yield random.pick([0, 8_000]);
      yield* untilServing(deployment);
      end();
    },
  };
}

const doubleFault: Step = {
  name: 'double-fault',
  isPossible: () => true,
  *run(deployment) {
    const { witness, random, pods } = deployment;
    const names = random.chance(0.5) ? namesOf([random.pick(pods)]) : undefined;
    const end = witness!.disturb(random.pick([...TROUBLES, 'flaky', 'unsure']), names);
    strikeSoon(deployment, drawFault(deployment));
    if (deployment.settings.isDurable) deployment.mayLoseMajority = false;
    yield* until(deployment, () => (deployment.hasFault ? 'a fault does not end' : undefined));
    yield random.range(0, 8_000);
    end();
  },
};

const COMMON = [...new Set(COMMON_STEPS)].map((step): Step => ({
  ...step,
  isPossible: (it) => step.isPossible(it) && !losesMajority(step, it),
}));
const DECISIVE = [...PAIR_STEPS, ...FOUNDING_STEPS, OLD_DISKS, doubleFault];

/** The steps of a deployment with a witness. Those in which it decides occur more often. */
export const WITNESS_STEPS: readonly Step[] = [
  ...COMMON,
  ...COMMON.filter(({ name }) => DEPLOYS.includes(name)).map(duringOutage),
  ...RECORD_STEPS,
  ...DECISIVE,
  ...DECISIVE,
  ...DECISIVE,
];
