/* The dashboard's list of databases. */
import type { DatabaseFacts, DatabaseSchema } from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import type { GroupView } from './group-view.ts';
import type { GroupRow, GroupsPage } from './groups.ts';
import { DASHBOARD_LIMITS } from './limits.ts';

/** The first tables and the latest migrations. */
interface SchemaShown extends DatabaseSchema {
  readonly tableCount: number;
}

export interface DatabaseRow extends GroupRow {
  /** null unless this node can read the database. */
  readonly schema: SchemaShown | null;
}

export interface DatabasesPage extends GroupsPage {
  readonly groups: readonly DatabaseRow[];
}

const NAME_LENGTH_MAX = 200;
const shortName = (name: string): string =>
  name.length > NAME_LENGTH_MAX ? `${name.slice(0, NAME_LENGTH_MAX)}…` : name;

export function withSchemas(
  page: GroupsPage,
  factsOf: (name: string) => DatabaseFacts | undefined,
): DatabasesPage {
  const groups = page.groups.map((row) => ({ ...row, schema: shown(factsOf(row.name)?.schema()) }));
  return { ...page, groups };
}

function shown(schema: DatabaseSchema | undefined): SchemaShown | null {
  if (schema === undefined) return null;
  const { tables, migrations } = schema;
  const { rowsMax } = DASHBOARD_LIMITS;
  return {
    tableCount: tables.length,
    tables: tables.slice(0, rowsMax).map(shortName),
    migrations: migrations.slice(-rowsMax).map((it) => ({ ...it, name: shortName(it.name) })),
  };
}

const STATES = { well: 'healthy', impaired: 'degraded', down: 'down' } as const;

/** A standalone database is its cluster's default group, whose name is ''. @throws Refusal */
export async function standaloneRow(view: GroupView, facts: DatabaseFacts): Promise<GroupRow> {
  const seen = await view.shared('database', () => view.cluster.look());
  if (seen === undefined) throw new Refusal(503, 'the node is starting');
  const { status, leader, nodes, voters, votersAlive, tolerance, toleranceMax } = seen.health;
  const members = nodes.flatMap(({ node, role, state, behind, reason }) =>
    node === null || role === null ? [] : { node, role, state, behind, reason },
  );
  return {
    name: '',
    kind: 'sqlite',
    state: STATES[status],
    leader: leader?.node ?? null,
    voters,
    votersAlive,
    tolerance,
    toleranceMax,
    members,
    nodes: members.map(({ node }) => node),
    bytes: facts.bytes(),
    servers: '',
    isPinned: false,
    isMoving: false,
    sessions: null,
    applied: null,
    writesPerSecond: null,
  };
}
