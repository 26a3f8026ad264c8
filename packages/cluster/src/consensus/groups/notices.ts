/*
 * Node-level messages about groups between two peers: group 0 in a bundle.
 *
 *     1 | vitals | load f64 | isLeaving u8   beat: one heartbeat for all groups
 *       | stall bounds | part u8
 *     2 | group u32 | ledTerm f64            the group is open here; led in that term, or 0
 *     3 | group u32                          the group is closed here
 *     4 | group u32                          call: a follower requests a heartbeat
 *     5                                      listBegin: all open groups are announced again
 *     6                                      listEnd: any other group is closed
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

export type Notice =
  | Beat
  | { readonly kind: 'open'; readonly group: GroupId; readonly ledTerm: Term }
  | { readonly kind: 'closed' | 'call'; readonly group: GroupId }
  | { readonly kind: 'listBegin' | 'listEnd' };

const KINDS = [undefined, 'beat', 'open', 'closed', 'call', 'listBegin', 'listEnd'] as const;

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
  if (notice.kind === 'open') writer.f64(notice.ledTerm);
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
  const group = reader.u32();
  return kind === 'open' ? { kind, group, ledTerm: reader.count() } : { kind, group };
}
