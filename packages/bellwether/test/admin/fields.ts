/** The shape of a JSON value: field names, and type names at the leaves. */
export type Shape = string | readonly Shape[] | { readonly [field: string]: Shape };

/** Objects keyed by path, session, time or server id: one key represents all. */
const KEY = /^(?:\/|\d)/;

/** The shape of a value. An array has the shape of its first element. */
export function shapeOf(value: unknown): Shape {
  if (Array.isArray(value)) return value.length === 0 ? [] : [shapeOf(value[0])];
  if (typeof value !== 'object' || value === null) return value === null ? 'null' : typeof value;
  const entries = Object.entries(value as Readonly<Record<string, unknown>>);
  const fields = new Map(entries.map(([name, each]) => [KEY.test(name) ? '*' : name, each]));
  const names = [...fields.keys()].sort();
  return Object.fromEntries(names.map((name) => [name, shapeOf(fields.get(name))]));
}

/** The shapes of Apache ZooKeeper 3.9.3's replies, by command. */
export type RecordedShapes = Readonly<
  Record<'standalone' | 'leader', Readonly<Record<string, Shape>>>
>;

/**
 * The commands that are compared. The others describe Java or are refused, and `monitor` equals
 * `mntr`.
 */
export const COMPARED: readonly string[] = [
  'configuration',
  'connection_stat_reset',
  'connections',
  'dirs',
  'dump',
  'get_trace_mask',
  'is_read_only',
  'last_snapshot',
  'leader',
  'observer_connection_stat_reset',
  'observers',
  'ruok',
  'server_stats',
  'set_trace_mask?traceMask=306',
  'set_trace_mask',
  'stat_reset',
  'stats',
  'voting_view',
  'watch_summary',
  'watches',
  'watches_by_path',
  'zabstate',
  'unheard_of',
  'environment',
  'hash',
  'initial_configuration',
];
