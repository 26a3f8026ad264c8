import type { Connection } from '../connections/connection.ts';
import { clientSessionId } from '../sessions/client-session-id.ts';
import type { Inspection } from './inspection.ts';
import { type Reader, visiblePaths } from './visible-paths.ts';

/** Expiry times are grouped into buckets of this length. */
const STEP_MS = 1_000;

const hex = (value: number | bigint): string => `0x${value.toString(16)}`;

/** The output of `dump`: sessions, their ephemerals, and connections. */
export function dumpLines(inspection: Inspection, reader: Reader): readonly string[] {
  return [
    'SessionTracker dump:',
    ...sessionLines(inspection),
    'ephemeral nodes dump:',
    ...ephemeralLines(inspection, reader),
    'Connections dump:',
    ...connectionLines(inspection),
  ];
}

/** Only the leader knows when they expire. */
function sessionLines(inspection: Inspection): readonly string[] {
  const expiry = inspection.sessionExpiryMs();
  const { coordinator } = inspection;
  const nameOf = (id: number): string => hex(clientSessionId(coordinator, id));
  if (expiry !== undefined) return setLines('Session Sets', expiry, nameOf);
  const sessions = [...coordinator.sessions.values()].sort((a, b) => a.id - b.id);
  const each = sessions.map(({ id, timeoutMs }) => `${nameOf(id)}\t${timeoutMs}ms`);
  return [`Global Sessions(${sessions.length}):`, ...each];
}

function ephemeralLines(inspection: Inspection, reader: Reader): readonly string[] {
  const owners = [...visiblePaths(inspection.ephemerals(), inspection.coordinator, reader)];
  const each = owners.flatMap(([id, paths]) => [
    `${hex(clientSessionId(inspection.coordinator, id))}:`,
    ...paths.map((path) => `\t${path}`),
  ]);
  return [`Sessions with Ephemerals (${owners.length}):`, ...each];
}

function connectionLines(inspection: Inspection): readonly string[] {
  const expiry = new Map<Connection, number>();
  for (const one of inspection.connections()) expiry.set(one, inspection.connectionExpiryMs(one));
  return setLines('Connections Sets', expiry, ({ remote, clientSessionId: id }) => {
    return `ip: /${remote} sessionId: ${hex(id)}`;
  });
}

function setLines<T>(
  title: string,
  expiryMs: ReadonlyMap<T, number>,
  nameOf: (one: T) => string,
): readonly string[] {
  const sets = setsByExpiry(expiryMs);
  const each = sets.flatMap(([atMs, members]) => [
    `${members.length} expire at ${javaDate(atMs)}:`,
    ...members.map((one) => `\t${nameOf(one)}`),
  ]);
  return [`${title} (${sets.length})/(${expiryMs.size}):`, ...each];
}

/** Groups by the second of expiry, earliest first. */
export function setsByExpiry<T>(
  expiryMs: ReadonlyMap<T, number>,
): readonly (readonly [atMs: number, members: readonly T[]])[] {
  const sets = new Map<number, T[]>();
  for (const [one, ms] of expiryMs) {
    const atMs = Math.ceil(ms / STEP_MS) * STEP_MS;
    const set = sets.get(atMs);
    if (set === undefined) sets.set(atMs, [one]);
    else set.push(one);
  }
  return [...sets].sort(([a], [b]) => a - b);
}

/** A moment as Java prints it in UTC: `Sun Nov 22 00:10:09 UTC 2026`. */
function javaDate(wallMs: number): string {
  // `Sun, 22 Nov 2026 00:10:09 GMT`
  const [weekday, day, month, year, time] = new Date(wallMs).toUTCString().split(/,? /);
  return `${weekday} ${month} ${day} ${time} UTC ${year}`;
}
