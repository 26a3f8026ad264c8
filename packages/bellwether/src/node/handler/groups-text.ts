import { GROUP_METRICS, MACHINE_METRICS, selectGroups } from '../metrics/group-metrics.ts';
import { judgeGroups } from '../metrics/group-quorums.ts';
import { prometheusText } from '../metrics/prometheus-text.ts';
import { ScrapeTurns } from '../metrics/scrape-turns.ts';
import type { GroupFigures } from '../reports/node-report.ts';
import type { EmbeddedNode } from './embedded-node.ts';

const SELECTION = { groupsMax: 100, otherGroups: 'none' } as const;

/** The metrics of a node's databases and state machines. It contacts no peer. */
export async function groupsText(
  node: EmbeddedNode,
  replicas: readonly GroupFigures[],
): Promise<string> {
  const groups = node.groupReports();
  const quorums = await judgeGroups({ ...node.defaultGroup.view(), groups }, new ScrapeTurns());
  const names = groups.map(({ name }) => name);
  const selection = selectGroups({ replicas, quorums }, names, SELECTION);
  return prometheusText([...GROUP_METRICS, ...MACHINE_METRICS], selection, '');
}
