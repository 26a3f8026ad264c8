import type { NodeView } from '../reports/node-view.ts';
import { mibText, NEARLY_FULL, quotaText, RESOURCES } from '../reports/quota-view.ts';
import type { Problem } from './problem.ts';

/** Reports the quotas and the memory that a node has nearly used up. */
export function resourceProblems({ node, quotas = [], memory }: NodeView): readonly Problem[] {
  const problems = quotas
    // A newer node may name other resources.
    .filter(({ resource }) => resource in RESOURCES)
    .filter(({ used, max, isReached }) => isReached || used >= NEARLY_FULL * max)
    .map((it) => ({
      what: `node ${node} ${quotaText(it)}`,
      advice: RESOURCES[it.resource].advice,
    }));
  if (memory === undefined || memory.bytes < NEARLY_FULL * memory.bytesMax) return problems;
  const what = `node ${node} uses ${mibText(memory.bytes)} of its ${mibText(memory.bytesMax)} of memory`;
  return [...problems, { what, advice: 'give it more memory, or delete znodes and restart it' }];
}
