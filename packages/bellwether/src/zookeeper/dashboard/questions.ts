/* The dashboard's read-only API. */
import { Refusal } from '../../common/refusal.ts';
import type { NodeGroups } from '../../node/groups/node-groups.ts';
import { failoversJson } from '../../node/reports/failover-report.ts';
import type { RecipeQuestion } from '../recipes/recipe-reports.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import type { GroupView } from './group-view.ts';
import { groupsPage, sortedByName } from './groups.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import { searchZnodes } from './search.ts';
import { sessionRows, sessionsPage } from './sessions.ts';
import type { Visit } from './visit.ts';
import { childrenPage, showZnode } from './znodes.ts';

interface Sources {
  /** The group that the request names. */
  readonly view: GroupView;
  readonly server: ZookeeperServer;
  readonly groups: NodeGroups<ZookeeperServer> | undefined;
}

/** A string is JSON. */
type Question = (sources: Sources, visit: Visit) => object | Promise<object | string>;

/** The user's identity at this node, and the changes that the node allows. */
export interface Who {
  readonly identities: readonly { readonly scheme: string; readonly id: string }[];
  readonly edits: boolean;
  /** The reason why administrative changes are denied, or null if they are allowed. */
  readonly changes: string | null;
  /** Present in an application's replica, which has no logins and manages its own members. */
  readonly embedded?: true;
}

const { rowsMax } = DASHBOARD_LIMITS;

export const QUESTIONS: Readonly<Record<string, Question>> = {
  who: ({ server }, visit): Who => ({
    identities: visit.caller.identities.map(({ scheme, id }) => {
      // The rest is the hash of a password.
      return { scheme, id: scheme === 'digest' ? id.split(':', 1)[0]! : id };
    }),
    edits: visit.whyNoEdits === undefined,
    changes: visit.whyNoChanges(server.replica) ?? null,
    ...(visit.embedding && { embedded: true }),
  }),
  load: ({ server }) => server.clusterLoad.local().report(),
  'cluster-load': ({ view, server }, visit) => {
    const span = visit.text('span') === 'hour' ? 'hour' : 'recent';
    return view.shared(span, async () => JSON.stringify(await server.clusterLoad.report(span)));
  },
  'group-names': ({ groups }) => ({ names: sortedByName(groups?.records.keys() ?? [], String) }),
  groups: async ({ view }, visit) => {
    const rows = await view.shared('groups', () => view.cluster.groups());
    if (rows === undefined) throw new Refusal(503, 'no node has reported its groups in time');
    const [text, order] = [visit.text('text'), visit.text('order')];
    return groupsPage(rows, { text, order, offset: visit.whole('offset', 0) });
  },
  locks: recipes('locks'),
  services: recipes('services'),
  jobs: recipes('jobs'),
  failovers: ({ server }) => failoversJson(server.replica.report()),
  outlook: ({ view }) => view.outlook.report(),
  children: ({ server: { coordinator } }, visit) =>
    childrenPage(coordinator, visit.person.identities, visit.path, {
      after: visit.text('after'),
      text: visit.text('text'),
      count: Math.min(rowsMax, visit.whole('count', rowsMax)),
    }),
  znode: ({ server: { coordinator } }, visit) =>
    showZnode(coordinator, visit.person.identities, visit.path),
  search: ({ server: { coordinator } }, visit) =>
    searchZnodes(coordinator, visit.person.identities, visit.path, visit.text('text'), () => {
      return !visit.request.socket.destroyed;
    }),
  sessions: async ({ server }, visit) => {
    const ids = visit.text('ids');
    if (ids === '') return await sessionsPage(server, visit.whole('after', 0));
    return { sessions: await sessionRows(server, ids.split(',').map(Number)) };
  },
};

function recipes(report: RecipeQuestion['report']): Question {
  return async ({ server }, { person: { identities }, query }) => {
    // Loaded on first use, so that a node starts without the client.
    const { recipeReport } = await import('../recipes/recipe-reports.ts');
    return await recipeReport(server, { report, identities, query, isPolled: true });
  };
}
