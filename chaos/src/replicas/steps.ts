import type { RandomSource } from '@bellwether/simulator';

export type Step =
  | { readonly kind: 'deploy' | 'rotate' }
  | { readonly kind: 'scale'; readonly replicas: number }
  | { readonly kind: 'kill'; readonly address: 'same' | 'new' };

export const FIRST_REPLICAS = 3;
export const REPLICAS_MAX = 20;
/** Fewer replicas tolerate no crash. */
const KILL_REPLICAS_MIN = 3;

/** Random steps. Scalings cycle through `sizes`; the first deploy of three rotates the secret. */
export function planSteps(
  count: number,
  replicasMax: number,
  random: RandomSource,
): readonly Step[] {
  const sizes = [1, 3, replicasMax, 2, 3];
  let replicas = FIRST_REPLICAS;
  let scalings = 0;
  let hasRotated = false;
  const next = (): Step => {
    const kinds = ['deploy', 'scale', 'kill'] as const;
    const kind = random.pick(replicas < KILL_REPLICAS_MIN ? kinds.slice(0, 2) : kinds);
    if (kind === 'kill') return { kind, address: random.pick(['same', 'new'] as const) };
    if (kind === 'scale') return { kind, replicas: (replicas = sizes[scalings++ % sizes.length]!) };
    if (hasRotated || replicas !== FIRST_REPLICAS) return { kind };
    hasRotated = true;
    return { kind: 'rotate' };
  };
  return Array.from({ length: count }, next);
}

export function describeStep(step: Step): string {
  if (step.kind === 'scale') return `scale to ${step.replicas}`;
  if (step.kind === 'kill')
    return `kill -9, restart at ${step.address === 'same' ? 'the same' : 'a new'} address`;
  return step.kind === 'deploy' ? 'rolling deploy' : 'two rolling deploys that rotate the secret';
}
