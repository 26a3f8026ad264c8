import { ClusterWatch } from '../dashboard/cluster-watch.ts';
import { standaloneRow, withSchemas } from '../dashboard/databases.ts';
import { findPages } from '../dashboard/find-pages.ts';
import { GroupView } from '../dashboard/group-view.ts';
import { groupsPage } from '../dashboard/groups.ts';
import { NodeDashboard } from '../dashboard/node-dashboard.ts';
import { groupsQueryIn, type Questions, type Who } from '../dashboard/questions.ts';
import { machineViews } from './machine-views.ts';
import { PeerCheck } from './peer-check.ts';
import type { StandaloneNode } from './standalone-node.ts';

/** Its live streams end by themselves when the node stops. @throws Refusal */
export function standaloneDashboard(node: StandaloneNode): NodeDashboard {
  const check = new PeerCheck(node);
  const cluster = new ClusterWatch(
    (timeoutMs) => check.observe(timeoutMs),
    (observation) => check.assess(observation),
  );
  const content = machineViews(node, check);
  const isOpen = (): boolean => node.ending === undefined;
  return new NodeDashboard({
    ...content,
    pagesDirectory: findPages(),
    defaultView: new GroupView({ replica: node.defaultGroup }, cluster, isOpen),
    questions: { ...content.questions, ...questionsOf(node) },
  });
}

function questionsOf({ product, cluster }: StandaloneNode): Questions {
  const { database } = cluster.inspection;
  const changes = 'this dashboard is read-only';
  const who = (): Who => ({ identities: [], edits: false, changes, embedded: true, product });
  if (database === undefined) return { who };
  return {
    who,
    databases: async ({ view, query }) => {
      const rows = [await standaloneRow(view, database)];
      return withSchemas(groupsPage(rows, groupsQueryIn(query)), () => database);
    },
  };
}
