import { rmSync, writeFileSync } from 'node:fs';
import type { Deployment } from './deployment.ts';
import { type Item, nowMs } from './events.ts';
import { untilEnded } from './items.ts';
import { crashesTooSoon } from './promises.ts';
import type { Step } from './step.ts';
import { until, untilRedundant } from './waits.ts';

/* Work that harms each replica that runs it. The cluster must keep its majority and its state. */

const ATTEMPTS = 2;
/** The first two silent deaths of an item use up no attempt. */
const EXCUSED_DEATHS = 2;

/**
 * Throws if the crashes have broken a rule for held-back work.
 *
 * @param hasSpare as of before the first crash
 */
async function describeCrashes(
  deployment: Deployment,
  sinceMs: number,
  hasSpare: boolean,
): Promise<string> {
  const { events, settings } = deployment;
  const crashes = events.find('crashing', sinceMs);
  // The survivors notice a lost majority only after a moment.
  if (hasSpare && crashes.length > 1) {
    const isAway = (): boolean => events.find('joined', crashes[1]!.atMs).length === 0;
    await until(deployment, () => isAway() && 'no crashed replica has returned');
  }
  const [problem] = crashesTooSoon({
    crashes,
    joins: events.find('joined', sinceMs),
    outages: events.find('noMajority', sinceMs),
    hasSpare,
    hasWrongClocks: settings.hasWrongClocks,
  });
  if (problem !== undefined) throw new Error(problem);
  const gapsMs = crashes.slice(1).map(({ atMs }, at) => Math.round(atMs - crashes[at]!.atMs));
  return gapsMs.length === 0 ? '' : `crashes ${gapsMs.join(' and ')} ms apart`;
}

function badItem(name: string, behaviour: Item['behaviour']): Step {
  const isHarmful = behaviour !== 'hangs';
  return {
    name,
    isLong: isHarmful,
    isPossible: ({ size, redundantSize }) => size >= redundantSize || !isHarmful,
    async run(deployment, random) {
      if (isHarmful) await untilRedundant(deployment);
      deployment.excuses.disturbance = isHarmful;
      const hasSpare = deployment.size > deployment.redundantSize;
      const sinceMs = nowMs();
      const id = `${name}-${Math.round(sinceMs)}`;
      // Only a worker has a timeout. The delay lets the put be answered.
      const queue = isHarmful ? random.pick(['mixed', 'limited'] as const) : 'limited';
      const item: Item = { id, queue, behaviour, attempts: ATTEMPTS, delayMs: 500, hasKey: false };
      await random.pick(deployment.routed).call('POST', '/items', item);
      await untilEnded(deployment, [id]);
      const { length } = deployment.events.find('run', sinceMs).filter((it) => it.item.id === id);
      const runsMax = ATTEMPTS + (behaviour === 'crashes' ? EXCUSED_DEATHS : 0);
      if (length > runsMax) throw new Error(`${id} ran ${length} times`);
      return describeCrashes(deployment, sinceMs, hasSpare);
    },
  };
}

/** The job crashes its process for as long as a file exists. Settling shows that it then recovers. */
function crashingJob(kind: 'singleton' | 'cron'): Step {
  return {
    name: `crashing-${kind}`,
    isLong: true,
    isPossible: ({ size, redundantSize }) => size >= redundantSize,
    async run(deployment) {
      await untilRedundant(deployment);
      deployment.excuses.disturbance = true;
      const { events } = deployment;
      const hasSpare = deployment.size > deployment.redundantSize;
      const [file, sinceMs] = [`${events.file}.crashing-${kind}`, nowMs()];
      writeFileSync(file, '');
      await until(deployment, () => {
        const { length } = events.find('crashing', sinceMs);
        return length < ATTEMPTS && `the ${kind} has run ${length} times`;
      });
      rmSync(file);
      return describeCrashes(deployment, sinceMs, hasSpare);
    },
  };
}

export const BAD_JOBS: readonly Step[] = [
  badItem('hanging-item', 'hangs'),
  badItem('blocking-item', 'blocks'),
  badItem('crashing-item', 'crashes'),
  crashingJob('singleton'),
  crashingJob('cron'),
];
