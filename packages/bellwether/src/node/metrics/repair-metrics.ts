import type { RepairStatus } from '@bellwether/cluster';
import { disksOf, type DiskSpace } from '../../common/disk-space.ts';
import type { NodeReport } from '../reports/node-report.ts';
import { counter, gauge, type Metric } from './metric.ts';

type Cause = RepairStatus['cause'];

const CAUSES: readonly Cause[] = ['emptyDisk', 'damage', 'diverged', 'diskFull', 'filesLost'];

/** The default group, and the named ones on this node. */
const groupsOf = ({ status, groups }: NodeReport) => [...(status ? [status] : []), ...groups];

type Group = ReturnType<typeof groupsOf>[number];

const sumOf = (report: NodeReport, valueOf: (group: Group) => number | boolean): number =>
  groupsOf(report).reduce((sum, group) => sum + Number(valueOf(group)), 0);

const byCause = (
  what: Pick<Metric, 'name' | 'type' | 'help'>,
  valueOf: (group: Group, cause: Cause) => number | boolean,
): Metric => ({
  ...what,
  samples: (report) =>
    CAUSES.map((cause) => ({
      labels: { cause },
      value: sumOf(report, (group) => valueOf(group, cause)),
    })),
});

const ofDisks = (name: string, help: string, field: keyof DiskSpace): Metric => ({
  name,
  type: 'gauge',
  help,
  samples: ({ settings }) =>
    Object.entries(disksOf(settings)).flatMap(([disk, space]) =>
      space === undefined ? [] : [{ labels: { disk }, value: space[field] }],
    ),
});

function entriesLeft({ status }: NodeReport): number {
  const targetIndex = status?.repair?.targetIndex ?? 0;
  return Math.max(0, targetIndex - (status?.raft.appliedIndex ?? 0));
}

/** The condition of the node's data, over all of its groups. */
export const REPAIR_METRICS: readonly Metric[] = [
  byCause(
    { name: 'bellwether_repairing', type: 'gauge', help: 'groups that are under repair here' },
    ({ repair }, cause) => repair?.cause === cause,
  ),
  byCause(
    { name: 'bellwether_repairs_total', type: 'counter', help: 'repairs that were begun' },
    ({ repairs }, cause) => repairs?.[cause] ?? 0,
  ),
  gauge('bellwether_repairs_blocked', 'repairs that need an operator', (report) => {
    return sumOf(report, ({ repair }) => repair?.phase === 'blocked');
  }),
  gauge(
    'bellwether_repair_entries_left',
    'entries that the default group has yet to copy',
    entriesLeft,
  ),
  gauge('bellwether_foreign_peers', 'peers that are refused for holding another history', (r) => {
    return r.status?.history?.foreign.length ?? 0;
  }),
  counter('bellwether_scrub_passes_total', 'complete checks of all files', ({ status }) => {
    return status?.scrub?.passes;
  }),
  counter('bellwether_scrub_bytes_total', 'bytes that the scrub has read', ({ status }) => {
    return status?.scrub?.bytes;
  }),
  ofDisks('bellwether_disk_free_bytes', 'space that the node can still use', 'freeBytes'),
  ofDisks('bellwether_disk_size_bytes', 'size of the file system', 'totalBytes'),
];
