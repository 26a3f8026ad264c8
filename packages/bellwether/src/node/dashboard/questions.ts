/* The part of the dashboard's read-only API that every kind of group has. */
import type { GroupRecord } from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import type { Product } from '../handler/embedded-node.ts';
import { failoversJson } from '../reports/failover-report.ts';
import type { GroupView } from './group-view.ts';
import { type GroupRow, groupsPage, type GroupsQuery, sortedByName } from './groups.ts';

interface Asked {
  /** The group that the request names. */
  readonly view: GroupView;
  readonly query: URLSearchParams;
  readonly records: ReadonlyMap<string, GroupRecord> | undefined;
}

export type Questions = Readonly<Record<string, (asked: Asked) => object | Promise<object>>>;

/** The user's identity at this node, and the changes that the node allows. */
export interface Who {
  readonly identities: readonly { readonly scheme: string; readonly id: string }[];
  readonly edits: boolean;
  /** The reason why administrative changes are denied, or null if they are allowed. */
  readonly changes: string | null;
  /** Present inside a program, which has its own login and manages its own members. */
  readonly embedded?: true;
  /** Absent on a server. */
  readonly product?: Product;
}

export const NODE_QUESTIONS: Questions = {
  'group-names': ({ records }) => ({ names: sortedByName(records?.keys() ?? [], String) }),
  groups: async ({ view, query }) => groupsPage(await groupsSeenBy(view), groupsQueryIn(query)),
  failovers: ({ view }) => failoversJson(view.replica.report()),
  outlook: ({ view }) => view.outlook(),
};

/** @throws Refusal */
export async function groupsSeenBy(view: GroupView): Promise<readonly GroupRow[]> {
  const rows = await view.shared('groups', () => view.cluster.groups());
  if (rows === undefined) throw new Refusal(503, 'no node has reported its groups in time');
  return rows;
}

export const groupsQueryIn = (query: URLSearchParams): GroupsQuery => ({
  text: query.get('text') ?? '',
  order: query.get('order') ?? '',
  offset: wholeIn(query, 'offset', 0),
});

/** @throws Refusal unless the parameter is a whole number */
export function wholeIn(query: URLSearchParams, name: string, otherwise: number): number {
  const text = query.get(name) ?? '';
  if (text === '') return otherwise;
  if (!/^\d{1,15}$/.test(text)) throw new Refusal(400, `${name} must be a whole number`);
  return Number(text);
}
