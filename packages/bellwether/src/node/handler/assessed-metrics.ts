import { GROUP_METRICS, MACHINE_METRICS, selectGroups } from '../metrics/group-metrics.ts';
import { HEALTH_METRICS, ownHealth } from '../metrics/health-metrics.ts';
import { prometheusText } from '../metrics/prometheus-text.ts';
import { ScrapeTurns } from '../metrics/scrape-turns.ts';
import type { GroupFigures, NodeReport } from '../reports/node-report.ts';
import type { EmbeddedNode } from './embedded-node.ts';

const SELECTION = { groupsMax: 100, otherGroups: 'none' } as const;

/**
 * The metrics of a node's health, and of its databases and state machines. It contacts no peer.
 *
 * @param replicas undefined if the node exports no metrics of groups
 */
export async function assessedMetrics(
  node: EmbeddedNode,
  { status }: NodeReport,
  replicas: readonly GroupFigures[] | undefined,
): Promise<string> {
  const groups = node.groupReports();
  const view = { ...node.defaultGroup.view(), groups };
  const health = await ownHealth(view, status, new ScrapeTurns(), node.amend);
  const text = prometheusText(HEALTH_METRICS, health, '');
  if (replicas === undefined) return text;
  const names = groups.map(({ name }) => name);
  const selection = selectGroups({ replicas, quorums: health.groups }, names, SELECTION);
  return text + prometheusText([...GROUP_METRICS, ...MACHINE_METRICS], selection, '');
}
