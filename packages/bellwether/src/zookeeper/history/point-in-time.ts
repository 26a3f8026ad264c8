import { zxidOfText, zxidText } from '@bellwether/zookeeper-files';

/** A moment as an operator names it. The state at that moment includes its changes. */
export type PointInTime = { readonly zxid: number } | { readonly timeMs: number };

/** A moment of the history. */
export interface Position {
  readonly zxid: number;
  readonly timeMs: number;
}

/** The tree can be rebuilt at every moment from `from` to `to`. */
export interface HistoryRange {
  readonly from: Position;
  readonly to: Position;
}

/** expired: removed by the server, as an ephemeral of an ended session, a container or a TTL node. */
export const CHANGE_KINDS = ['created', 'deleted', 'data', 'acl', 'expired'] as const;

const TIME =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?) ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?$/;

/** Reads a zxid, or a time that is local unless it has a zone. Returns undefined for other text. */
export function parsePoint(text: string): PointInTime | undefined {
  const trimmed = text.trim();
  const zxid = zxidOfText(trimmed);
  if (zxid !== undefined) return { zxid };
  const timeMs = parseTime(trimmed.toUpperCase());
  return Number.isNaN(timeMs) ? undefined : { timeMs };
}

function parseTime(text: string): number {
  const [, day, time = '', zone = ''] = TIME.exec(text) ?? [];
  // Date.parse accepts 30 February as a day in March.
  if (day === undefined || new Date(day).toJSON()?.slice(0, 10) !== day) return NaN;
  const offset = zone.replace('UTC', 'Z').replace(/^([+-]\d\d)$/, '$1:00');
  return Date.parse(`${day}T${time.replace(',', '.')}${offset}`);
}

export const timeText = (timeMs: number): string => new Date(timeMs).toISOString();

/** `parsePoint` reads it back, in any time zone. */
export const pointText = (point: PointInTime): string =>
  'zxid' in point ? zxidText(point.zxid) : timeText(point.timeMs);

/** Negative when `position` is before `point`, positive when it is after. */
export const compareTo = (position: Position, point: PointInTime): number =>
  'zxid' in point ? position.zxid - point.zxid : position.timeMs - point.timeMs;

export const rangeText = ({ from, to }: HistoryRange): string =>
  `${timeText(from.timeMs)} (zxid ${zxidText(from.zxid)}) to ${timeText(to.timeMs)} (zxid ${zxidText(to.zxid)})`;
