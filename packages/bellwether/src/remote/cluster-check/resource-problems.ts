import type { NodeView } from '../reports/node-view.ts';
import {
  mibText,
  NEARLY_FULL,
  quotaText,
  type ReachedLimit,
  RESOURCES,
} from '../reports/quota-view.ts';
import type { Problem } from './problem.ts';

const DELETE = 'delete map entries or queue items';

/** Reports the quotas, connection limits and memory that a node has nearly used up. */
export function resourceProblems(view: NodeView): readonly Problem[] {
  const { node, quotas = [], reachedLimits = [], memory } = view;
  const ofQuotas = quotas
    // A newer node may name other resources.
    .filter(({ resource }) => resource in RESOURCES)
    .filter(({ used, max, isReached }) => isReached || used >= NEARLY_FULL * max)
    .map((it) => ({
      what: `node ${node} ${quotaText(it)}`,
      advice: RESOURCES[it.resource].advice,
      ...(it.resource === 'data' && {
        embeddedAdvice: `${DELETE}, give every node more memory, or set memoryQuotaBytes`,
      }),
      ...(it.resource === 'heap' && {
        embeddedAdvice: `${DELETE}, or raise --max-old-space-size on every node`,
      }),
    }));
  const problems = [...ofQuotas, ...reachedLimits.map((limit) => limitProblem(node, limit))];
  if (memory === undefined || memory.bytes < NEARLY_FULL * memory.bytesMax) return problems;
  const what = `node ${node} uses ${mibText(memory.bytes)} of its ${mibText(memory.bytesMax)} of memory`;
  return [...problems, { what, advice: 'give it more memory, or delete znodes and restart it' }];
}

function limitProblem(node: number, { setting, max, group }: ReachedLimit): Problem {
  const where = group === undefined ? `node ${node}` : `group ${group} on node ${node}`;
  const [from, key] =
    setting === 'connectionsMax'
      ? ['', 'maxCnxns']
      : [' from an address that its log names', 'maxClientCnxns'];
  return {
    what: `${where} has reached the limit of ${max} connections${from}, and refuses more`,
    advice: `stop the client that leaks connections, or raise limits.${setting} (zoo.cfg: ${key})`,
    embeddedAdvice: 'stop the client that leaks connections',
  };
}
