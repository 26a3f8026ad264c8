import type { NodeView } from '../reports/node-view.ts';
import { NEARLY_FULL, RESOURCES } from '../reports/quota-view.ts';
import type { Finding } from './problem.ts';

/** Reports the quotas, connection limits and memory that a node has nearly used up. */
export function resourceProblems(view: NodeView): readonly Finding[] {
  const { node, quotas = [], reachedLimits = [], memory } = view;
  const ofQuotas = quotas
    // A newer node may name other resources.
    .filter(({ resource }) => resource in RESOURCES)
    .filter(({ used, max, isReached }) => isReached || used >= NEARLY_FULL * max)
    .map((it): Finding => ({
      code: it.isReached ? 'quotaReached' : 'quotaNearlyFull',
      node,
      ...it,
    }));
  const ofLimits = reachedLimits.map((it): Finding => ({ code: 'connectionLimit', node, ...it }));
  const problems = [...ofQuotas, ...ofLimits];
  if (memory === undefined || memory.bytes < NEARLY_FULL * memory.bytesMax) return problems;
  return [...problems, { code: 'memoryNearlyFull', node, ...memory }];
}
