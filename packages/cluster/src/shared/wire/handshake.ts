/*
 * The first frame in each direction of a connection between peers.
 *
 *     Dialer:   'H' | magic u32 | version u8 | oldest u8 | clusterId text | from u32 | to u32
 *               | the offered InstallSnapshot as bytes; empty for a connection of messages
 *               | run text | history text [| 1 u8, for a probe]
 *     Acceptor: 'A' | version u8 | oldest u8 | run text | history text
 *            or 'R' | reason text [| history text, if that is the cause], and then it closes
 *
 * The offer of a named group begins with 0xff | group u32. That is not a message type, so a build
 * without groups refuses it and never mistakes the snapshot for its own.
 *
 * Over TLS, a dialer that does not trust the acceptor sends 'R' | reason text instead of its hello.
 *
 * `run` changes each time a node starts, which distinguishes two nodes with the same id. It is a
 * random id, a space, and the node's peer address: `host:port`, or `:port` for all interfaces.
 * `history` describes the node's data (see history/claims.ts). Older builds omit both.
 *
 * Each side supports a range of versions, and the connection uses the newest common one. The layout
 * up to the version is fixed forever, as is that of a refusal, so that any two builds can explain
 * why they are incompatible. New fields are added at the end, and older nodes ignore them.
 * docs/internals/membership.md says when a version is raised.
 */
import type { NodeId } from '@bellwether/raft';
import { ClusterError } from '../errors.ts';
import type { ByteWriter } from './bytes.ts';
import { ByteReader } from './bytes.ts';
import { readMessage, writeMessage } from './message-codec.ts';
import type { SnapshotOffer } from './peer-message.ts';

const MAGIC = 0x42574c52;

const HELLO = 0x48;
const ACCEPT = 0x41;
const REFUSE = 0x52;
const OF_GROUP = 0xff;
const PROBE = 1;

const TEXT_LENGTH_BYTES = 4;

/** The range of peer protocol versions that a build supports, from `oldest` to `version`. */
export interface PeerProtocol {
  readonly version: number;
  readonly oldest: number;
}

/** The range of this build. */
export const PEER_PROTOCOL: PeerProtocol = { version: 4, oldest: 4 };

/** The self-description that both sides send. Older builds omit fields. */
export interface Introduction {
  /** Identifies this run of the node, and its address. */
  readonly run?: string | undefined;
  /** Sent only together with `run`. */
  readonly history?: string | undefined;
}

export interface Hello extends Introduction {
  readonly protocol: PeerProtocol;
  readonly clusterId: string;
  readonly from: NodeId;
  readonly to: NodeId;
  /** Present when the connection carries a snapshot instead of messages. */
  readonly offer: SnapshotOffer | undefined;
  /** The caller dials out of turn, only to find a cluster. Sent only together with `history`. */
  readonly isProbe?: boolean | undefined;
}

/** The newest version that both support, if any. */
export function commonVersion(own: PeerProtocol, other: PeerProtocol): number | undefined {
  const version = Math.min(own.version, other.version);
  return version >= Math.max(own.oldest, other.oldest) ? version : undefined;
}

/** The refusal sent to a peer without a common version. */
function describeMismatch(own: PeerProtocol, other: PeerProtocol): string {
  const both = `version ${rangeOf(other)} of the peer protocol, but this node supports ${rangeOf(own)}`;
  return `${both}; only adjacent releases are sure to be compatible`;
}

const rangeOf = ({ version, oldest }: PeerProtocol): string =>
  oldest === version ? String(version) : `${oldest} to ${version}`;

export function writeHello(writer: ByteWriter, hello: Hello): void {
  const { protocol, offer } = hello;
  writer.u8(HELLO);
  writer.u32(MAGIC);
  writer.u8(protocol.version);
  writer.u8(protocol.oldest);
  writer.text(hello.clusterId);
  writer.u32(hello.from);
  writer.u32(hello.to);
  const lengthAt = writer.skipU32();
  const offerAt = writer.length;
  if (offer !== undefined) writeOffer(writer, offer);
  writer.setU32(lengthAt, writer.length - offerAt);
  writeIntroduction(writer, hello);
  if (hello.isProbe === true && hello.history !== undefined) writer.u8(PROBE);
}

function writeIntroduction(writer: ByteWriter, { run, history }: Introduction): void {
  if (run === undefined) return;
  writer.text(run);
  if (history !== undefined) writer.text(history);
}

/** A hello, or the reason why that of an incompatible build cannot be read further. */
export type Greeting =
  | { readonly kind: 'hello'; readonly hello: Hello }
  | { readonly kind: 'otherVersion'; readonly reason: string };

/**
 * @param own the versions that this node supports
 * @throws ClusterError PEER_PROTOCOL if this is not a well-formed hello
 */
export function readHello(body: Uint8Array, own: PeerProtocol = PEER_PROTOCOL): Greeting {
  const reader = new ByteReader(body);
  if (reader.u8() !== HELLO || reader.u32() !== MAGIC) {
    throw new ClusterError('PEER_PROTOCOL', 'this is not a Bellwether peer');
  }
  const protocol = readProtocol(reader);
  if (commonVersion(own, protocol) === undefined) {
    return { kind: 'otherVersion', reason: describeMismatch(own, protocol) };
  }
  const clusterId = reader.text();
  const from = reader.u32();
  const to = reader.u32();
  const offer = readOffer(reader.bytes(), from, to);
  const hello = { protocol, clusterId, from, to, offer, ...readIntroduction(reader) };
  const isProbe = hello.history !== undefined && reader.remaining > 0 && reader.u8() === PROBE;
  return { kind: 'hello', hello: isProbe ? { ...hello, isProbe } : hello };
}

function readIntroduction(reader: ByteReader): Introduction {
  return { run: readOptional(reader), history: readOptional(reader) };
}

function readOptional(reader: ByteReader): string | undefined {
  return reader.remaining < TEXT_LENGTH_BYTES ? undefined : reader.text();
}

export function writeOffer(writer: ByteWriter, offer: SnapshotOffer): void {
  if (offer.group !== undefined) {
    writer.u8(OF_GROUP);
    writer.u32(offer.group);
  }
  writeMessage(writer, offer);
}

export function readOffer(bytes: Uint8Array, from: NodeId, to: NodeId): SnapshotOffer | undefined {
  if (bytes.length === 0) return undefined;
  const reader = new ByteReader(bytes);
  const group = reader.u8() === OF_GROUP ? reader.u32() : undefined;
  const offer = readMessage(group === undefined ? bytes : reader.raw(reader.remaining), from, to);
  if (offer?.type === 'InstallSnapshot') return group === undefined ? offer : { ...offer, group };
  const what = offer?.type ?? 'something unknown';
  throw new ClusterError('PEER_PROTOCOL', `a snapshot is offered by ${what}`);
}

/** A hello below version 3 has no `oldest`; it is read so that the refusal can name its version. */
function readProtocol(reader: ByteReader): PeerProtocol {
  const version = reader.u8();
  return { version, oldest: version < 3 ? version : reader.u8() };
}

export function writeAccept(
  writer: ByteWriter,
  protocol: PeerProtocol,
  own: Introduction = {},
): void {
  writer.u8(ACCEPT);
  writer.u8(protocol.version);
  writer.u8(protocol.oldest);
  writeIntroduction(writer, own);
}

/** @param history this node's history, if that is the cause */
export function writeRefusal(writer: ByteWriter, reason: string, history?: string): void {
  writer.u8(REFUSE);
  writer.text(reason);
  if (history !== undefined) writer.text(history);
}

/** The acceptor's history, if that is why it refused. */
export function readRefusedHistory(body: Uint8Array): string | undefined {
  const reader = new ByteReader(body);
  if (reader.u8() !== REFUSE) return undefined;
  reader.text();
  return readOptional(reader);
}

/** The reason in a refusal; undefined for any other frame. */
export function readRefusal(body: Uint8Array): string | undefined {
  const reader = new ByteReader(body);
  return reader.u8() === REFUSE ? reader.text() : undefined;
}

/** @throws ClusterError PEER_PROTOCOL with the acceptor's reason if it refused */
export function readAnswer(body: Uint8Array, own: PeerProtocol = PEER_PROTOCOL): Introduction {
  const reader = new ByteReader(body);
  const refusal = readRefusal(body);
  if (refusal !== undefined) throw new ClusterError('PEER_PROTOCOL', `refused: ${refusal}`);
  if (reader.u8() !== ACCEPT)
    throw new ClusterError('PEER_PROTOCOL', 'this is not a Bellwether peer');
  const protocol = { version: reader.u8(), oldest: reader.u8() };
  if (commonVersion(own, protocol) !== undefined) return readIntroduction(reader);
  throw new ClusterError('PEER_PROTOCOL', describeMismatch(own, protocol));
}
