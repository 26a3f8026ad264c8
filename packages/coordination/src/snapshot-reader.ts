import { JuteReader, ProtocolError, readAcls, type Acl } from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import { Session } from './session.ts';
import { SnapshotError } from './snapshot-error.ts';
import {
  ChunkKind,
  RecordType,
  SNAPSHOT_VERSION,
  SNAPSHOT_VERSION_MIN,
} from './snapshot-records.ts';
import type { ZnodeId } from './store/layout.ts';
import { NO_SLOT } from './store/slab.ts';
import { Tree } from './tree.ts';
import type { Znode } from './znode.ts';
import { readZnode, type RecordSource } from './znode-record.ts';

/** Builds a tree and its sessions from the chunks of a snapshot. */
export class SnapshotReader {
  readonly tree = new Tree();
  readonly sessions = new Map<number, Session>();
  private readonly reader = new JuteReader();
  private readonly acls = new Map<number, { readonly acls: readonly Acl[]; list?: AclList }>();
  private readonly orphans: ZnodeId[] = [];
  /** The previous znode and its known ancestors. One of them is usually the next znode's parent. */
  private readonly ancestors: Znode[] = [];
  /** Hash and id of each znode that is not yet in the index. Empty between chunks. */
  private unlisted: number[] = [];
  private pieces: Uint8Array[] = [];
  private hasHeader = false;
  private hasEnded = false;
  private readonly onStep: ((command: Uint8Array) => void) | undefined;

  /**
   * @param onStep receives the steps of a replacement in progress; if omitted, they are an error
   */
  constructor(onStep?: (command: Uint8Array) => void) {
    this.onStep = onStep;
  }

  /** Throws SnapshotError `malformed`. The caller may reuse the chunk afterwards. */
  add(chunk: Uint8Array): void {
    try {
      this.read(chunk);
    } catch (error) {
      if (error instanceof ProtocolError) throw malformed(error.message);
      throw error;
    }
  }

  /** Call after the last chunk. Throws SnapshotError `incomplete` or `malformed`. */
  finish(): void {
    if (!this.hasEnded) throw new SnapshotError('incomplete', 'the end record is missing');
    for (const orphan of this.tree.znodes.each(this.orphans)) {
      if (this.tree.adopt(orphan) === undefined) throw malformed(`${orphan.path} has no parent`);
    }
    if (this.tree.get('/') === undefined) throw malformed('the root is missing');
  }

  private read(chunk: Uint8Array): void {
    if (chunk.length === 0 || this.hasEnded)
      throw malformed('an empty chunk, or a chunk after the end');
    if (chunk[0] === ChunkKind.records) {
      if (this.pieces.length > 0) throw malformed('a split record is missing its last piece');
      this.readRecords(chunk, 1);
    } else if (chunk[0] === ChunkKind.piece) {
      this.pieces.push(new Uint8Array(chunk.subarray(1)));
    } else if (chunk[0] === ChunkKind.lastPiece) {
      const record = concat([...this.pieces, chunk.subarray(1)]);
      this.pieces = [];
      this.readRecords(record, 0);
    } else {
      throw malformed(`unknown chunk kind ${chunk[0]}`);
    }
  }

  private readRecords(bytes: Uint8Array, offset: number): void {
    const reader = this.reader.reset(bytes, offset);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const source = { bytes, view, reader };
    while (reader.remaining > 0) {
      if (this.hasEnded) throw malformed('records after the end record');
      this.readRecord(source);
    }
    this.list();
  }

  private readRecord(source: RecordSource): void {
    const { reader } = source;
    const type = reader.readByte();
    if (this.hasHeader === (type === RecordType.header))
      throw malformed('the header must be the first record');
    switch (type) {
      case RecordType.header:
        return this.readHeader(reader);
      case RecordType.acl:
        this.acls.set(reader.readInt(), { acls: readAcls(reader) });
        return;
      case RecordType.session:
      case RecordType.adopted:
        return this.readSession(reader, type);
      case RecordType.znode:
        return this.link(readZnode(source, this.tree, this.acquireAcl));
      case RecordType.lead:
        this.tree.zxidLead = reader.readLong();
        return;
      case RecordType.step:
        return this.readStep(reader);
      case RecordType.end:
        return this.readEnd(reader);
      default:
        throw malformed(`unknown record type ${type}`);
    }
  }

  private readHeader(reader: JuteReader): void {
    const version = reader.readInt();
    if (version < SNAPSHOT_VERSION_MIN || version > SNAPSHOT_VERSION) {
      throw malformed(`unsupported snapshot version ${version}`);
    }
    reader.readLong();
    this.hasHeader = true;
  }

  private readSession(reader: JuteReader, type: number): void {
    const id = reader.readLong();
    const timeoutMs = reader.readInt();
    const owner = reader.readInt() >>> 0;
    const passwd = reader.readBuffer();
    if (passwd === null) throw malformed('a session has no password');
    const copy = new Uint8Array(passwd);
    const clientId = type === RecordType.adopted ? readClientId(reader) : undefined;
    const session = new Session(id, copy, timeoutMs, owner, clientId);
    this.sessions.set(id, session);
    this.tree.adopted.add(session);
    this.tree.digest.addSession(session);
  }

  private link(znode: Znode): void {
    const { key, paths, links } = this.tree.znodes;
    this.unlisted.push(key.hash, znode.id);
    const { ancestors } = this;
    const parentBytes = key.parentLength;
    while (ancestors.length > 0 && ancestors[ancestors.length - 1]!.bytesOfPath > parentBytes)
      ancestors.pop();
    const parent = ancestors.at(-1);
    if (parent !== undefined && paths.isStartOf(parent.id, key, parentBytes))
      links.add(parent, znode.id);
    else this.linkByPath(znode);
    ancestors.push(znode);
  }

  private linkByPath(znode: Znode): void {
    this.ancestors.length = 0;
    this.list();
    if (znode.path === '/') return;
    const parent = this.tree.adopt(znode);
    if (parent === undefined) this.orphans.push(znode.id);
    else this.ancestors.push(parent);
  }

  private list(): void {
    const { index, paths } = this.tree.znodes;
    const duplicate = index.addAll(this.unlisted);
    if (duplicate !== NO_SLOT) throw malformed(`${paths.of(duplicate, 0)} occurs twice`);
    this.unlisted = [];
  }

  private readonly acquireAcl = (id: number): AclList => {
    const known = this.acls.get(id);
    if (known === undefined) throw malformed(`a znode has the unknown ACL ${id}`);
    if (known.list !== undefined) return this.tree.acls.reuse(known.list);
    known.list = this.tree.acls.acquire(known.acls);
    return known.list;
  };

  private readStep(reader: JuteReader): void {
    const command = reader.readBuffer();
    if (command === null || this.onStep === undefined)
      throw malformed('unexpected replacement step');
    if (command.length === 0) throw malformed('an empty step');
    this.onStep(command);
  }

  private readEnd(reader: JuteReader): void {
    this.list();
    const znodes = reader.readLong();
    const sessions = reader.readLong();
    if (znodes !== this.tree.znodes.size || sessions !== this.sessions.size) {
      throw new SnapshotError('incomplete', `found ${this.tree.znodes.size} of ${znodes} znodes`);
    }
    this.hasEnded = true;
  }
}

function readClientId(reader: JuteReader): bigint {
  return (BigInt(reader.readInt() >>> 0) << 32n) | BigInt(reader.readInt() >>> 0);
}

function malformed(message: string): SnapshotError {
  return new SnapshotError('malformed', message);
}

function concat(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
