/*
 * Node-level messages about groups between two peers: group 0 in a bundle.
 *
 *     1 | vitals | load f64 | isLeaving u8   beat: one heartbeat for all groups
 *       | stall bounds | part u8
 *     2 | group u32 | ledTerm f64            the group is open here; led in that term, or 0
 *       | takes pieces u8                    absent in older releases, which know only 1 to 6
 *     3 | group u32                          the group is closed here
 *     4 | group u32                          call: a follower requests a heartbeat
 *     5                                      listBegin: all open groups are announced again
 *     6                                      listEnd: any other group is closed
 *     7 | position f64 | offset u32          piece: a part of a bundle (see paced-stream.ts)
 *       | total u32 | bytes
 *     8 | position f64 | sender's time f64   mark: asks for an echo
 *     9 | the same                           echo: everything before that mark has arrived
 *
 * A newer build may add fields and kinds; an older one ignores both.
 */
import type { Term } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import type { Vitals } from '../../shared/detection/vitals.ts';
import { ByteReader, type ByteWriter } from '../../shared/wire/bytes.ts';
import {
  readVitals,
  withStallBounds,
  writeStallBounds,
  writeVitals,
} from '../../shared/wire/fields.ts';

/**
 * - voter: the sender votes in the cluster or in a group, or its build does not say.
 * - learner: it votes nowhere, so it needs no beats of other learners.
 * - paused: the receiver is such a learner, and gets no further beats while both are.
 */
const PARTS = ['voter', 'learner', 'paused'] as const;

export interface Beat {
  readonly kind: 'beat';
  readonly vitals: Vitals;
  /** The weight of the groups that the node leads; see balancer.ts. */
  readonly load: number;
  readonly isLeaving: boolean;
  readonly part: (typeof PARTS)[number];
}

export interface Piece {
  /** Where it begins in the sender's stream, and in its bundle of `total` bytes. */
  readonly position: number;
  readonly offset: number;
  readonly total: number;
  readonly bytes: Uint8Array;
}

export interface Mark {
  readonly position: number;
  readonly atMs: number;
}

interface Opened {
  readonly kind: 'open';
  readonly group: GroupId;
  readonly ledTerm: Term;
  readonly takesPieces: boolean;
}

export type Notice =
  | Beat
  | Opened
  | ({ readonly kind: 'piece' } & Piece)
  | ({ readonly kind: 'mark' } & Mark)
  | ({ readonly kind: 'echo' } & Mark)
  | { readonly kind: 'closed' | 'call'; readonly group: GroupId }
  | { readonly kind: 'listBegin' | 'listEnd' };

const KINDS = [
  undefined,
  'beat',
  'open',
  'closed',
  'call',
  'listBegin',
  'listEnd',
  'piece',
  'mark',
  'echo',
] as const;

export function writeNotice(writer: ByteWriter, notice: Notice): void {
  writer.u8(KINDS.indexOf(notice.kind));
  if (notice.kind === 'beat') {
    writeVitals(writer, notice.vitals);
    writer.f64(notice.load);
    writer.u8(notice.isLeaving ? 1 : 0);
    writeStallBounds(writer, notice.vitals);
    return writer.u8(PARTS.indexOf(notice.part));
  }
  if ('group' in notice) writer.u32(notice.group);
  if ('position' in notice) writer.f64(notice.position);
  if ('atMs' in notice) writer.f64(notice.atMs);
  if (notice.kind === 'open') {
    writer.f64(notice.ledTerm);
    writer.u8(notice.takesPieces ? 1 : 0);
  } else if (notice.kind === 'piece') {
    writer.u32(notice.offset);
    writer.u32(notice.total);
    writer.bytes(notice.bytes);
  }
}

/** Returns undefined for a kind that only newer builds know. */
export function readNotice(body: Uint8Array): Notice | undefined {
  const reader = new ByteReader(body);
  const kind = KINDS[reader.u8()];
  if (kind === undefined) return undefined;
  if (kind === 'beat') {
    const vitals = readVitals(reader);
    const load = reader.f64();
    const isLeaving = reader.u8() === 1;
    const beat = { kind, vitals: withStallBounds(reader, vitals), load, isLeaving };
    return { ...beat, part: PARTS[reader.remaining === 0 ? 0 : reader.u8()] ?? 'voter' };
  }
  if (kind === 'listBegin' || kind === 'listEnd') return { kind };
  if (kind === 'mark' || kind === 'echo')
    return { kind, position: reader.count(), atMs: reader.f64() };
  if (kind === 'piece') {
    const [position, offset, total] = [reader.count(), reader.u32(), reader.u32()];
    return { kind, position, offset, total, bytes: reader.bytes() };
  }
  const group = reader.u32();
  if (kind !== 'open') return { kind, group };
  const ledTerm = reader.count();
  return { kind, group, ledTerm, takesPieces: reader.remaining > 0 && reader.u8() === 1 };
}
