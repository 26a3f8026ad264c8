import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';

const LAYOUTS = ['pods', 'hosts', 'pm2', 'local'] as const;
const REPLICAS_MAX = 20;

export type Layout = (typeof LAYOUTS)[number];
export type Options = ReturnType<typeof readOptions>;

export const USAGE = `usage: npm run proof -- replicas [OPTION...]
  --seed N        draws the deployment, its steps and its faults (default: random)
  --steps N       the number of steps (default: as many as fit into about two minutes)
  --replicas N    the size of the largest scaling, from 3 to ${REPLICAS_MAX} (default: 7)
  --package WHAT  tests this instead of the checkout: a commit, or a project that has it installed
  --from WHAT     starts with this release, then upgrades, rolls back and upgrades again
  --endure N      runs for N minutes, in which one replica is never restarted and must not grow
  --witness       two replicas, with a witness on a real Kubernetes API server
These replace what the seed draws:
  --layout ${LAYOUTS.join('|')}
  --size N        the replicas at the start
  --disks yes|no
  --victim leader|follower
  --fault-ms N    the duration of each fault
  --only NAME,... steps and faults`;

const text = { type: 'string' } as const;
const FLAGS = {
  seed: text,
  steps: text,
  replicas: text,
  package: text,
  from: text,
  endure: text,
  witness: { type: 'boolean' },
  layout: text,
  size: text,
  disks: text,
  victim: text,
  'fault-ms': text,
  only: text,
} as const;

type TextFlag = Exclude<keyof typeof FLAGS, 'witness'>;

function checkChoice<Choice extends string>(
  flag: string,
  given: string,
  choices: readonly Choice[],
): Choice {
  if (choices.includes(given as Choice)) return given as Choice;
  throw new Error(`--${flag} ${given}: use one of ${choices.join(', ')}`);
}

/** @throws an error that names the wrong argument */
export function readOptions(args: string[], stepNames: readonly string[]) {
  const { values } = parseArgs({ args, options: FLAGS });
  const integer = (flag: TextFlag, min: number, max = Number.MAX_SAFE_INTEGER) => {
    const given = values[flag];
    if (given === undefined) return undefined;
    if (/^\d+$/.test(given) && Number(given) >= min && Number(given) <= max) return Number(given);
    throw new Error(`--${flag} ${given}: use an integer from ${min} to ${max}`);
  };
  const choice = <Choice extends string>(flag: TextFlag, choices: readonly Choice[]) =>
    values[flag] === undefined ? undefined : checkChoice(flag, values[flag], choices);
  const replicasMax = integer('replicas', 3, REPLICAS_MAX) ?? 7;
  const endureMinutes = integer('endure', 1);
  const layout =
    endureMinutes === undefined
      ? choice('layout', LAYOUTS)
      : (choice('layout', ['pods', 'hosts']) ?? 'pods');
  return {
    seed: integer('seed', 0) ?? randomInt(2 ** 31),
    steps: integer('steps', 1),
    replicasMax,
    package: values.package,
    from: values.from,
    endureMinutes,
    hasWitness: values.witness ?? false,
    layout,
    size:
      endureMinutes === undefined
        ? integer('size', 1, replicasMax)
        : (integer('size', 3, replicasMax) ?? 3),
    disks: choice('disks', ['yes', 'no']),
    victim: choice('victim', ['leader', 'follower']),
    faultMs: integer('fault-ms', 1, 15_000),
    only: values.only?.split(',').map((name) => checkChoice('only', name, stepNames)),
  };
}
