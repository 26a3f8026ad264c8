/** One event. A field without a value is left out. */
export interface AuditRecord {
  readonly session?: number | bigint | undefined;
  /** The client's authenticated identities, joined by commas. */
  readonly user?: string | undefined;
  readonly ip?: string | undefined;
  readonly operation: string;
  readonly znode?: string | undefined;
  readonly znodeType?: string | undefined;
  readonly acl?: string | undefined;
  readonly result: 'success' | 'failure' | 'invoked';
  /** The named group in which it happened. */
  readonly group?: string | undefined;
}

/** The keys of ZooKeeper's audit log, in its order. */
function fieldsOf(record: AuditRecord): readonly (readonly [key: string, value: string])[] {
  const { session, user, ip, operation, znode, znodeType, acl, result } = record;
  const fields = [
    ['session', session === undefined ? undefined : `0x${session.toString(16)}`],
    ['user', user],
    ['ip', ip],
    ['operation', operation],
    ['znode', znode],
    ['znode_type', znodeType],
    ['acl', acl],
    ['result', result],
    ['group', record.group],
  ] as const;
  return fields.flatMap(([key, value]) => (value === undefined ? [] : [[key, value] as const]));
}

/**
 * ZooKeeper's line format: its logger's prefix, then tab-separated `key=value` pairs. Control
 * characters are escaped, so that a path or a user name cannot forge a field or a line.
 */
export function textLine(record: AuditRecord, time: Date): string {
  const level = record.result === 'failure' ? 'ERROR' : 'INFO';
  const pairs = fieldsOf(record).map(([key, value]) => `${key}=${escaped(value)}`);
  return `${localTime(time)} ${level} o.a.z.a.Slf4jAuditLogger: ${pairs.join('\t')}\n`;
}

/** The same fields as one JSON object, with the time in UTC. */
export function jsonLine(record: AuditRecord, time: Date): string {
  return `${JSON.stringify({ time: time.toISOString(), ...Object.fromEntries(fieldsOf(record)) })}\n`;
}

function escaped(text: string): string {
  return text.replace(/[\p{Cc}\u2028\u2029]/gu, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/** `2026-12-17 22:04:38,123` in local time, as Java's loggers write it. */
function localTime(time: Date): string {
  const two = (value: number): string => String(value).padStart(2, '0');
  const date = [time.getFullYear(), two(time.getMonth() + 1), two(time.getDate())].join('-');
  const clock = [time.getHours(), time.getMinutes(), time.getSeconds()].map(two).join(':');
  return `${date} ${clock},${String(time.getMilliseconds()).padStart(3, '0')}`;
}
