/* The dashboard's read-only API. */
import { failoversJson } from '../../node/reports/failover-report.ts';
import type { Inspection } from '../reports/inspection.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import type { LoadHistory } from './load-history.ts';
import type { Outlook } from './outlook.ts';
import { searchZnodes } from './search.ts';
import { sessionRows, sessionsPage } from './sessions.ts';
import type { Visit } from './visit.ts';
import { childrenPage, showZnode } from './znodes.ts';

export interface Sources {
  readonly inspection: Inspection;
  readonly load: LoadHistory;
  readonly outlook: Outlook;
}

type Question = (sources: Sources, visit: Visit) => object | Promise<object>;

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
  who: ({ inspection }, visit): Who => ({
    identities: visit.caller.identities.map(({ scheme, id }) => {
      // The rest is the hash of a password.
      return { scheme, id: scheme === 'digest' ? id.split(':', 1)[0]! : id };
    }),
    edits: visit.whyNoEdits === undefined,
    changes: visit.whyNoChanges(inspection.replica) ?? null,
    ...(visit.embedding && { embedded: true }),
  }),
  load: ({ load }) => load.report(),
  failovers: ({ inspection }) => failoversJson(inspection.replica.report()),
  outlook: ({ outlook }) => outlook.report(),
  children: ({ inspection: { coordinator } }, visit) =>
    childrenPage(coordinator, visit.person.identities, visit.path, {
      after: visit.text('after'),
      text: visit.text('text'),
      count: Math.min(rowsMax, visit.whole('count', rowsMax)),
    }),
  znode: ({ inspection: { coordinator } }, visit) =>
    showZnode(coordinator, visit.person.identities, visit.path),
  search: ({ inspection: { coordinator } }, visit) =>
    searchZnodes(coordinator, visit.person.identities, visit.path, visit.text('text'), () => {
      return !visit.request.socket.destroyed;
    }),
  sessions: ({ inspection }, visit) => {
    const ids = visit.text('ids');
    if (ids === '') return sessionsPage(inspection, visit.whole('after', 0));
    return { sessions: sessionRows(inspection, ids.split(',').map(Number)) };
  },
};
