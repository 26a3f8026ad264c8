/**
 * # The file of a whole-cluster backup
 *
 * Numbers are little-endian. After "BWBACKUP" and a u32 format version come frames:
 *
 *     u32 CRC-32 of the rest of the frame | u32 length of the body | u8 type | body
 *
 * | type | frame    | body |
 * |------|----------|------|
 * | 1    | manifest | `Manifest` as JSON; the first frame |
 * | 2    | part     | a `Part` without its chunks, as JSON; one for each group, in `Image`'s order |
 * | 3    | chunk    | the next bytes of that group's state |
 * | 4    | end      | SHA-256 of everything before this frame; the last frame |
 * | 5    | failure  | why the sender stopped, in UTF-8; only in a stream |
 *
 * A server's chunks add up to a snapshot in ZooKeeper's format. Those of the library are the pieces
 * of embedding/snapshot-frames.ts. The default group of a host has none: the manifest has its state.
 *
 * Version 2 adds the kind 'app': a tree as the default group, and state machines as the groups that
 * have a `kind`. All other backups are written in version 1.
 */
import { createHash } from 'node:crypto';
import { crcOfRange } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { isGroupName } from '../groups/group-plans.ts';
import { isCount, isRecord, parseJson, writeJson } from '../../shared/membership/json.ts';
import { groupLabel, type Image, type Manifest, type Part, type PartHead } from './image.ts';
import { ARCHIVE_LIMITS } from './limits.ts';

export const ARCHIVE_MAGIC = 'BWBACKUP';
const VERSION_MAX = 2;
const PREFIX_BYTES = 12;
const FRAME_HEADER_BYTES = 9;
const FRAME = { manifest: 1, part: 2, chunk: 3, end: 4, failure: 5 } as const;

interface Frame {
  readonly type: number;
  readonly body: Buffer;
}

/** Encodes an image as the bytes of a backup file. */
export async function* encodeArchive({ manifest, parts }: Image): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  const hashed = (bytes: Buffer): Buffer => {
    hash.update(bytes);
    return bytes;
  };
  const prefix = Buffer.alloc(PREFIX_BYTES);
  const version = manifest.kind === 'app' ? 2 : 1;
  prefix.writeUInt32LE(version, prefix.write(ARCHIVE_MAGIC, 'latin1'));
  yield hashed(Buffer.concat([prefix, frameOf(FRAME.manifest, writeJson(manifest))]));
  const { frameBytesMax } = ARCHIVE_LIMITS;
  for await (const { group, index, term, timeMs, bytes, chunks } of parts) {
    yield hashed(frameOf(FRAME.part, writeJson({ group, index, term, timeMs, bytes })));
    for await (const chunk of chunks) {
      for (let at = 0; at < chunk.length; at += frameBytesMax) {
        yield hashed(frameOf(FRAME.chunk, chunk.subarray(at, at + frameBytesMax)));
      }
    }
  }
  yield frameOf(FRAME.end, hash.digest());
}

/** Ends a stream that cannot be completed, so that its reader can report the reason. */
export const failureFrame = (reason: string): Uint8Array =>
  frameOf(FRAME.failure, Buffer.from(reason));

function frameOf(type: number, body: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + body.length);
  frame.writeUInt32LE(body.length, 4);
  frame[8] = type;
  frame.set(body, FRAME_HEADER_BYTES);
  frame.writeUInt32LE(crcOfRange(frame, 4, frame.length), 0);
  return frame;
}

/**
 * Decodes a backup as a stream. The file is known to be complete only when `parts` has ended.
 *
 * @param name used in error messages
 * @param bytes each chunk may be overwritten once the next is requested
 * @throws ClusterError BAD_BACKUP or BACKUP_FAILED, here or while the parts are read
 */
export async function decodeArchive(
  name: string,
  bytes: AsyncIterable<Uint8Array>,
): Promise<Image> {
  const frames = new FrameReader(name, bytes[Symbol.asyncIterator]());
  try {
    await frames.readPrefix();
    const manifest = parseJson(await frames.expect(FRAME.manifest, 'the manifest'));
    if (!isManifest(manifest)) throw frames.damaged('the manifest is malformed');
    return { manifest, parts: partsOf(manifest, frames) };
  } catch (error) {
    await frames.close();
    throw error;
  }
}

async function* partsOf({ groups }: Manifest, frames: FrameReader): AsyncGenerator<Part> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    while ((await frames.peek()).type === FRAME.chunk) yield frames.take();
  }
  try {
    for (const group of [null, ...groups.map(({ name }) => name)]) {
      const head = parseJson(await frames.expect(FRAME.part, groupLabel(group)));
      if (!isPartHead(head) || head['group'] !== group) {
        throw frames.damaged(`${groupLabel(group)} is missing`);
      }
      const { index, term, timeMs, bytes } = head;
      const size = isCount(bytes) ? bytes : undefined;
      yield { group, index, term, timeMs, bytes: size, chunks: chunks() };
      for await (const unread of chunks()) void unread;
    }
    await frames.readEnd();
  } finally {
    await frames.close();
  }
}

class FrameReader {
  readonly #name: string;
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #hash = createHash('sha256');
  #rest: Uint8Array = new Uint8Array(0);
  #next: Frame | undefined;
  #offset = 0;
  #frameOffset = 0;

  constructor(name: string, source: AsyncIterator<Uint8Array>) {
    this.#name = name;
    this.#source = source;
  }

  async readPrefix(): Promise<void> {
    const prefix = Buffer.alloc(PREFIX_BYTES);
    const isWhole = await this.#fill(prefix);
    if (!isWhole || prefix.toString('latin1', 0, ARCHIVE_MAGIC.length) !== ARCHIVE_MAGIC) {
      throw new ClusterError('BAD_BACKUP', `${this.#name} is not a whole-cluster backup`);
    }
    const version = prefix.readUInt32LE(ARCHIVE_MAGIC.length);
    this.#hash.update(prefix);
    if (version >= 1 && version <= VERSION_MAX) return;
    const reason = `has format version ${version}, and this release reads up to ${VERSION_MAX}`;
    throw new ClusterError('BAD_BACKUP', `${this.#name} ${reason}: use a newer release`);
  }

  async peek(): Promise<Frame> {
    return (this.#next ??= await this.#readFrame());
  }

  /** The body of the frame that `peek` returned. */
  take(): Buffer {
    const { body } = this.#next as Frame;
    this.#next = undefined;
    return body;
  }

  async expect(type: number, what: string): Promise<Buffer> {
    if ((await this.peek()).type !== type) throw this.damaged(`${what} is missing`);
    return this.take();
  }

  async readEnd(): Promise<void> {
    const digest = await this.expect(FRAME.end, 'the end');
    if (!digest.equals(this.#hash.digest())) throw this.damaged('the SHA-256 does not match');
    this.#frameOffset = this.#offset;
    if (await this.#fill(Buffer.alloc(1))) throw this.damaged('there are bytes after its end');
  }

  async close(): Promise<void> {
    await this.#source.return?.();
  }

  damaged(what: string): ClusterError {
    const message = `${this.#name} is damaged at offset ${this.#frameOffset}: ${what}`;
    return new ClusterError('BAD_BACKUP', message);
  }

  async #readFrame(): Promise<Frame> {
    this.#frameOffset = this.#offset;
    const header = Buffer.alloc(FRAME_HEADER_BYTES);
    if (!(await this.#fill(header))) throw this.#cutOff();
    const length = header.readUInt32LE(4);
    if (length > ARCHIVE_LIMITS.frameBytesMax) throw this.damaged('a frame is too long');
    const frame = Buffer.concat([header], FRAME_HEADER_BYTES + length);
    const body = frame.subarray(FRAME_HEADER_BYTES);
    if (!(await this.#fill(body))) throw this.#cutOff();
    if (frame.readUInt32LE(0) !== crcOfRange(frame, 4, frame.length)) {
      throw this.damaged('a frame does not match its checksum');
    }
    const type = frame.readUInt8(8);
    if (type === FRAME.failure)
      throw new ClusterError('BACKUP_FAILED', `${this.#name}: ${body.toString()}`);
    if (type !== FRAME.end) this.#hash.update(frame);
    return { type, body };
  }

  /** Returns false if the source ends first. */
  async #fill(target: Buffer): Promise<boolean> {
    for (let at = 0; at < target.length;) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next();
        if (next.done === true) return false;
        this.#rest = next.value;
      }
      const piece = this.#rest.subarray(0, target.length - at);
      target.set(piece, at);
      this.#rest = this.#rest.subarray(piece.length);
      at += piece.length;
      this.#offset += piece.length;
    }
    return true;
  }

  #cutOff(): ClusterError {
    return new ClusterError('BAD_BACKUP', `${this.#name} is cut off at offset ${this.#offset}`);
  }
}

function isPartHead(value: unknown): value is PartHead & Record<string, unknown> {
  if (!isRecord(value)) return false;
  return isCount(value['index']) && isCount(value['term']) && Number.isFinite(value['timeMs']);
}

const isIds = (value: unknown): boolean => Array.isArray(value) && value.every(isCount);

const isTag = (value: unknown): boolean => typeof value === 'string' && /^[\da-f]{8}$/.test(value);

const isMissingGroup = (value: unknown): boolean =>
  isRecord(value) && isGroupName(value['name']) && typeof value['reason'] === 'string';

function isManifest(value: unknown): value is Manifest {
  if (!isRecord(value)) return false;
  const { kind, clusterId, createdMs, members, newestGroup, groups, history, missing = [] } = value;
  if (history !== undefined && !isTag(history)) return false;
  if (!Array.isArray(missing) || !missing.every(isMissingGroup)) return false;
  if (kind !== 'server' && kind !== 'cluster' && kind !== 'host' && kind !== 'app') return false;
  if (typeof clusterId !== 'string' || !isCount(createdMs) || !isIds(members)) return false;
  if (!isCount(newestGroup) || !Array.isArray(groups)) return false;
  return groups.every((group: unknown) => {
    if (!isRecord(group)) return false;
    const { id, name, nodes = [], portOffset = 0 } = group;
    const kinds: unknown[] = kind === 'app' ? ['sqlite', 'folder', 'machine'] : [undefined];
    if (!kinds.includes(group['kind'])) return false;
    const isId = isCount(id) && id > 0 && id <= newestGroup;
    return isId && isGroupName(name) && isIds(nodes) && Number.isInteger(portOffset);
  });
}
