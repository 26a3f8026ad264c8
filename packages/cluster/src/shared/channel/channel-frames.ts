/*
 * Encoding of the messages between a node's two processes. Each is one frame:
 *
 *     kind u8 | body
 *
 * Command batches, read indexes, snapshot chunks and leader changes have their own encodings.
 * Everything else uses V8's serialization, which is safe because both ends are the same build on
 * the same machine.
 */
import { deserialize, serialize } from 'node:v8';
import type { Entry } from '@bellwether/raft';
import { assert } from '../assert.ts';
import type { Leadership } from '../service.ts';
import { ByteReader } from '../wire/bytes.ts';
import type { ByteWriter } from '../wire/bytes.ts';
import { roleCode, roleOf } from '../wire/codes.ts';
import { writeEntries } from './committed-batch.ts';
import type { ConsensusOptions } from '../consensus-options.ts';
import type { ToConsensus, ToService } from '../messages.ts';

/** The service's first message, with the node's options. */
export interface Begin {
  readonly type: 'begin';
  readonly options: ConsensusOptions;
}

type Typed = { readonly type: string };

const OTHER = 0;
const COMMANDS = 1;
const APPLIED = 2;
const COMMITTED = 3;
const LEADERSHIP = 4;
const READ_INDEX = 5;
const CHUNK = 6;
const GROUPS = 32;
/** Kinds from here on are messages without fields. */
const BARE = 64;
const BARE_TO_CONSENSUS = [{ type: 'answer' }, { type: 'chunkRestored' }] as const;
const BARE_TO_SERVICE = [{ type: 'askForAnswer' }, { type: 'nextSnapshotChunk' }] as const;

export function writeToConsensus(writer: ByteWriter, message: ToConsensus | Begin): void {
  switch (message.type) {
    case 'commands':
      writer.u8(COMMANDS);
      return writer.raw(message.batch);
    case 'groups':
      return writeGroups(writer, message.bytes);
    case 'applied':
      writer.u8(APPLIED);
      return writer.f64(message.index);
    case 'readIndex':
      writer.u8(READ_INDEX);
      writer.f64(message.requestId);
      return writer.u8(message.basis === 'lease' ? 1 : 0);
    case 'snapshotChunk':
      if (message.chunk === undefined) return writeOther(writer, message);
      return writeChunk(writer, message.chunk);
    default:
      return writeOther(writer, message, BARE_TO_CONSENSUS);
  }
}

/**
 * Copies everything out of the frame, except a snapshot chunk, which is written to disk at once.
 */
export function readToConsensus(frame: Uint8Array): ToConsensus | Begin {
  const reader = new ByteReader(frame);
  const kind = reader.u8();
  if (kind === COMMANDS) return { type: 'commands', batch: copyOf(reader) };
  if (kind === CHUNK) return { type: 'snapshotChunk', chunk: reader.raw(reader.remaining) };
  if (kind === GROUPS) return { type: 'groups', bytes: copyOf(reader) };
  if (kind >= BARE) return BARE_TO_CONSENSUS[kind - BARE]!;
  if (kind === APPLIED) return { type: 'applied', index: reader.f64(), buffers: [] };
  if (kind === READ_INDEX) {
    const requestId = reader.f64();
    return { type: 'readIndex', requestId, basis: reader.u8() === 1 ? 'lease' : 'quorum' };
  }
  assert(kind === OTHER, 'both ends are the same build');
  return deserialize(copyOf(reader)) as ToConsensus | Begin;
}

/** Writes any message except committed entries: see `writeCommitted`. */
export function writeToService(writer: ByteWriter, message: ToService): void {
  if (message.type === 'leadership') return writeLeadership(writer, message.leadership);
  if (message.type === 'groups') return writeGroups(writer, message.bytes);
  if (message.type === 'restoreChunk') return writeChunk(writer, message.chunk);
  if (message.type !== 'readIndex') return writeOther(writer, message, BARE_TO_SERVICE);
  writer.u8(READ_INDEX);
  writer.f64(message.requestId);
  writer.f64(message.index);
}

function writeGroups(writer: ByteWriter, bundle: Uint8Array): void {
  writer.u8(GROUPS);
  writer.raw(bundle);
}

function writeChunk(writer: ByteWriter, chunk: Uint8Array): void {
  writer.u8(CHUNK);
  writer.raw(chunk);
}

function writeLeadership(writer: ByteWriter, leadership: Leadership): void {
  const { role, term, leaderId, isServing } = leadership;
  writer.u8(LEADERSHIP);
  writer.u8(roleCode(role));
  writer.f64(term);
  writer.u32(leaderId);
  writer.u8(isServing ? 1 : 0);
}

export function writeCommitted(writer: ByteWriter, entries: readonly Entry[]): void {
  writer.u8(COMMITTED);
  writer.f64(entries[0]?.index ?? 0);
  writeEntries(writer, entries);
}

/** Copies everything out of the frame, except committed entries and snapshot chunks. */
export function readToService(frame: Uint8Array): ToService {
  const reader = new ByteReader(frame);
  const kind = reader.u8();
  if (kind === COMMITTED) {
    return { type: 'committed', firstIndex: reader.f64(), bytes: reader.raw(reader.remaining) };
  }
  if (kind === CHUNK) return { type: 'restoreChunk', chunk: reader.raw(reader.remaining) };
  if (kind === GROUPS) return { type: 'groups', bytes: copyOf(reader) };
  if (kind >= BARE) return BARE_TO_SERVICE[kind - BARE]!;
  if (kind === LEADERSHIP) return { type: 'leadership', leadership: readLeadership(reader) };
  if (kind === READ_INDEX) {
    return { type: 'readIndex', requestId: reader.f64(), index: reader.f64() };
  }
  assert(kind === OTHER, 'both ends are the same build');
  return deserialize(copyOf(reader)) as ToService;
}

function readLeadership(reader: ByteReader): Leadership {
  const role = roleOf(reader.u8());
  const term = reader.f64();
  const leaderId = reader.u32();
  return { role, term, leaderId, isServing: reader.u8() === 1 };
}

/** Copies the remaining bytes, because the frame's buffer is reused. */
function copyOf(reader: ByteReader): Uint8Array {
  return new Uint8Array(reader.raw(reader.remaining));
}

function writeOther(writer: ByteWriter, message: Typed, bare: readonly Typed[] = []): void {
  const at = bare.findIndex(({ type }) => type === message.type);
  if (at >= 0) return writer.u8(BARE + at);
  writer.u8(OTHER);
  writer.raw(serialize(message));
}
