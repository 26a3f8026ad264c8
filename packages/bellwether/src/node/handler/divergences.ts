/* Replicas that differ, in the probes and metrics of a node inside a program. */
import type { DivergenceStatus, GroupKeeper } from '@bellwether/cluster/internal';
import { machineOf } from '../groups/machine-report.ts';
import { gauge, type Metric } from '../metrics/metric.ts';

/** `group` is empty for a standalone database or Cluster. */
type Divergences = readonly (DivergenceStatus & { readonly group: string })[];

const GROUPS_NAMED_MAX = 20;

export function divergencesOf(
  keeper: GroupKeeper | undefined,
  own?: DivergenceStatus,
): Divergences {
  if (keeper === undefined) return own ? [{ ...own, group: '' }] : [];
  return [...keeper.catalogue.groups.keys()].flatMap((group) => {
    const divergence = machineOf(keeper, group)?.status.divergence;
    return divergence ? [{ ...divergence, group }] : [];
  });
}

export function divergenceWarning([first]: Divergences): string | undefined {
  if (first === undefined) return undefined;
  return `${first.group === '' ? 'the data' : `"${first.group}"`} has diverged: ${first.message}`;
}

export const DIVERGENCE_METRICS: readonly Metric<Divergences>[] = [
  gauge<Divergences>(
    'bellwether_diverged',
    'databases and state machines whose replicas differ, and that no majority repairs',
    ({ length }) => length,
  ),
  {
    name: 'bellwether_divergence',
    type: 'gauge',
    help: '1 for each part in which replicas differ',
    samples: (divergences) =>
      divergences.slice(0, GROUPS_NAMED_MAX).flatMap(({ group, subjects, waitsFor }) =>
        (subjects.length > 0 ? subjects : ['results']).map((subject) => ({
          labels: { group, subject, waits_for: waitsFor },
          value: 1,
        })),
      ),
  },
];
