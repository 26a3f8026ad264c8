/* The dashboard's read-only API for a tree. */
import type { Who } from '../../node/dashboard/questions.ts';
import type { RecipeQuestion } from '../recipes/recipe-reports.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import type { GroupView } from '../../node/dashboard/group-view.ts';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';
import { searchZnodes } from './search.ts';
import { sessionRows, sessionsPage } from './sessions.ts';
import type { Visit } from './visit.ts';
import { childrenPage, showZnode } from './znodes.ts';

interface Sources {
  /** The group that the request names. */
  readonly view: GroupView;
  readonly server: ZookeeperServer;
}

/** A string is JSON. */
type Question = (sources: Sources, visit: Visit) => object | Promise<object | string>;

const { rowsMax } = DASHBOARD_LIMITS;

export const QUESTIONS: Readonly<Record<string, Question>> = {
  who: ({ server }, visit): Who => ({
    identities: visit.caller.identities.map(({ scheme, id }) => {
      // The rest is the hash of a password.
      return { scheme, id: scheme === 'digest' ? id.split(':', 1)[0]! : id };
    }),
    edits: visit.whyNoEdits === undefined,
    changes: visit.whyNoChanges(server.replica) ?? null,
    ...(visit.embedding && { embedded: true, product: 'app' }),
  }),
  load: ({ server }) => server.clusterLoad.local().report(),
  'cluster-load': ({ view, server }, visit) => {
    const span = visit.text('span') === 'hour' ? 'hour' : 'recent';
    return view.shared(span, async () => JSON.stringify(await server.clusterLoad.report(span)));
  },
  locks: recipes('locks'),
  services: recipes('services'),
  jobs: recipes('jobs'),
  queues: recipes('queues'),
  'queue-items': recipes('queue-items'),
  children: ({ server: { coordinator } }, visit) =>
    childrenPage(coordinator, visit.person.identities, visit.path, {
      after: visit.text('after'),
      text: visit.text('text'),
      count: Math.min(rowsMax, visit.whole('count', rowsMax)),
    }),
  znode: ({ server }, visit) => showZnode(server, visit.person.identities, visit.path),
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
