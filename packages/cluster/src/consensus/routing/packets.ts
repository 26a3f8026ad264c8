/*
 * The contents of the two messages of the routing layer. A newer build may add fields at the end,
 * and kinds of packets; an older one ignores both.
 *
 *     LinkReport: run f64 | directEpoch f64 | relayedEpoch f64 | isRecovered u8
 *                 | stampMs f64 | echoMs f64 | heldMs f64 | history text
 *                 | hasReach u8 [| count u32 | { peer u32 | count u8 | relay u32 ... } ...]
 *                 [| mayRest u8]
 *
 *     Relayed:    kind u8 | originRun f64 | targetRun f64 | then, by kind:
 *       1 probe   round f64 | history text
 *       2 reply   round f64 | history text | epoch f64 | ticket f64
 *       3 open    epoch f64 | history text | ticket f64
 *       4 data    epoch f64 | offset f64 | acknowledged f64 | bytes
 */
import type { NodeId } from '@bellwether/raft';
import { ByteReader, ByteWriter } from '../../shared/wire/bytes.ts';
import { readNodeIds, writeNodeIds } from '../../shared/wire/node-ids.ts';

/** A random number that identifies one process of a node. Never 0. */
export type Run = number;

/** Numbers the routes between two nodes. The route with the higher epoch replaces the other. */
export type Epoch = number;

/** The nodes to which a node is connected, each with the relays that it uses. */
export type Reach = ReadonlyMap<NodeId, readonly NodeId[]>;

/** A node's periodic message to a neighbour, and the first one on each connection. */
export interface LinkReport {
  readonly run: Run;
  /** The epoch of the messages that follow on this connection; 0 if the sender uses a relay. */
  readonly directEpoch: Epoch;
  /** The last relayed route that the sender used. It drops direct messages of earlier epochs. */
  readonly relayedEpoch: Epoch;
  /** The sender has heard this link for long enough to use it again. */
  readonly isRecovered: boolean;
  /** The sender's clock. */
  readonly stampMs: number;
  /** The last stamp that the sender received, and how long ago. `heldMs` is -1 if there is none. */
  readonly echoMs: number;
  readonly heldMs: number;
  /** See PeerHistories. */
  readonly history: string | undefined;
  /** Undefined if it has not changed since the last report on this connection. */
  readonly reach: Reach | undefined;
  /** The sender needs no regular traffic on this link. False from older releases. */
  readonly mayRest: boolean;
}

interface Ends {
  readonly originRun: Run;
  /** 0 in a probe. Otherwise, any other process of the target drops the packet. */
  readonly targetRun: Run;
}

/** Tests a path. */
export interface Probe extends Ends {
  readonly kind: 'probe';
  readonly round: number;
  readonly history: string | undefined;
}

export interface Reply extends Ends {
  readonly kind: 'reply';
  readonly round: number;
  readonly history: string | undefined;
  /** The highest epoch that the sender knows. */
  readonly epoch: Epoch;
  /** Returned in `open`, to prove that no other process of the opener has connected since. */
  readonly ticket: number;
}

/** Makes its path the route between the two nodes. */
export interface Open extends Ends {
  readonly kind: 'open';
  readonly epoch: Epoch;
  readonly history: string | undefined;
  readonly ticket: number;
}

/** A piece of a circuit's byte stream. An empty one is a sign of life. */
export interface Data extends Ends {
  readonly kind: 'data';
  readonly epoch: Epoch;
  readonly offset: number;
  /** Bytes received in the other direction. */
  readonly acknowledged: number;
  readonly bytes: Uint8Array;
}

export type Packet = Probe | Reply | Open | Data;

const KINDS = [undefined, 'probe', 'reply', 'open', 'data'] as const;

const scratch = new ByteWriter();

export function encodeReport(report: LinkReport): Uint8Array {
  const writer = scratch;
  writer.reset();
  writer.f64(report.run);
  writer.f64(report.directEpoch);
  writer.f64(report.relayedEpoch);
  writer.u8(report.isRecovered ? 1 : 0);
  writer.f64(report.stampMs);
  writer.f64(report.echoMs);
  writer.f64(report.heldMs);
  writer.text(report.history ?? '');
  writer.u8(report.reach === undefined ? 0 : 1);
  if (report.reach !== undefined) writeReach(writer, report.reach);
  if (report.mayRest) writer.u8(1);
  return writer.view().slice();
}

function writeReach(writer: ByteWriter, reach: Reach): void {
  writer.u32(reach.size);
  for (const [peer, relays] of reach) {
    writer.u32(peer);
    writeNodeIds(writer, relays);
  }
}

/** @throws ClusterError PEER_PROTOCOL if it is malformed */
export function decodeReport(bytes: Uint8Array): LinkReport {
  const reader = new ByteReader(bytes);
  return {
    run: reader.count(),
    directEpoch: reader.count(),
    relayedEpoch: reader.count(),
    isRecovered: reader.u8() === 1,
    stampMs: reader.f64(),
    echoMs: reader.f64(),
    heldMs: reader.f64(),
    history: readHistory(reader),
    reach: reader.u8() === 1 ? readReach(reader) : undefined,
    mayRest: reader.remaining > 0 && reader.u8() === 1,
  };
}

function readReach(reader: ByteReader): Reach {
  const reach = new Map<NodeId, readonly NodeId[]>();
  for (let left = reader.u32(); left > 0; left -= 1) reach.set(reader.u32(), readNodeIds(reader));
  return reach;
}

const readHistory = (reader: ByteReader): string | undefined => reader.text() || undefined;

export function encodePacket(packet: Packet): Uint8Array {
  const writer = scratch;
  writer.reset();
  writer.u8(KINDS.indexOf(packet.kind));
  writer.f64(packet.originRun);
  writer.f64(packet.targetRun);
  writer.f64('round' in packet ? packet.round : packet.epoch);
  if (packet.kind === 'data') {
    writer.f64(packet.offset);
    writer.f64(packet.acknowledged);
    writer.bytes(packet.bytes);
  } else writer.text(packet.history ?? '');
  if (packet.kind === 'reply') writer.f64(packet.epoch);
  if ('ticket' in packet) writer.f64(packet.ticket);
  return writer.view().slice();
}

/**
 * @returns undefined for a kind that only newer builds know
 * @throws ClusterError PEER_PROTOCOL if it is malformed
 */
export function decodePacket(bytes: Uint8Array): Packet | undefined {
  const reader = new ByteReader(bytes);
  const kind = KINDS[reader.u8()];
  if (kind === undefined) return undefined;
  const originRun = reader.count();
  const targetRun = reader.count();
  const number = reader.count();
  if (kind === 'data') {
    const offset = reader.count();
    const acknowledged = reader.count();
    return {
      kind,
      originRun,
      targetRun,
      epoch: number,
      offset,
      acknowledged,
      bytes: reader.bytes(),
    };
  }
  const common = { originRun, targetRun, history: readHistory(reader) };
  if (kind === 'probe') return { kind, ...common, round: number };
  if (kind === 'open') return { kind, ...common, epoch: number, ticket: reader.count() };
  return { kind, ...common, round: number, epoch: reader.count(), ticket: reader.count() };
}
