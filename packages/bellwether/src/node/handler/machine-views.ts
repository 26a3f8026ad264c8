import type { InspectedCluster } from '@bellwether/cluster/internal';
import { ClusterWatch } from '../dashboard/cluster-watch.ts';
import { withSchemas } from '../dashboard/databases.ts';
import { GroupView } from '../dashboard/group-view.ts';
import { groupsPage } from '../dashboard/groups.ts';
import type { DashboardContent } from '../dashboard/node-dashboard.ts';
import { groupsQueryIn, groupsSeenBy } from '../dashboard/questions.ts';
import { machineOf } from '../groups/machine-report.ts';
import { MachineReporter } from '../reports/machine-reporter.ts';
import type { EmbeddedNode } from './embedded-node.ts';
import type { PeerCheck } from './peer-check.ts';

/** The dashboard's views of the named groups of an application or a ClusterHost. */
export function machineViews({ keeper }: EmbeddedNode, check: PeerCheck): DashboardContent {
  const views = new WeakMap<InspectedCluster, GroupView>();
  const find = (name: string) => keeper && machineOf(keeper, name);
  const create = (open: InspectedCluster, groupName: string): GroupView => {
    const cluster = new ClusterWatch(
      (timeoutMs) => check.observe(timeoutMs),
      (observation) => check.assessGroup(observation, groupName),
    );
    const replica = new MachineReporter(open, { groupName });
    const view = new GroupView({ replica }, cluster, () => find(groupName) === open);
    views.set(open, view);
    return view;
  };
  return {
    records: () => keeper?.catalogue.groups,
    viewOf: (name) => {
      const open = find(name);
      return open && (views.get(open) ?? create(open, name));
    },
    questions: {
      databases: async ({ view, query }) => {
        const all = await groupsSeenBy(view);
        const rows = all.filter(({ kind }) => kind === 'sqlite' || kind === 'folder');
        const page = groupsPage(rows, groupsQueryIn(query));
        return withSchemas(page, (name) => find(name)?.inspection.database);
      },
    },
  };
}
