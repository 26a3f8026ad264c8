import { isNext, JuteReader, OpCode, ProtocolError, readAcls } from '@bellwether/protocol';
import type { Change, Transaction } from './transaction.ts';
import { DIGEST_VERSION, type DigestWords } from './znode-digest.ts';
import { wideId } from './znode-record.ts';

/** int version of the digest, long digest. */
const DIGEST_BYTES = 12;
const VERSION_BYTES = new Uint8Array([0, 0, 0, DIGEST_VERSION]);

/**
 * Reads one record of a log: long sessionId, int cxid, long zxid, long timeMs, int type, a body by type, and from
 * 3.6 on the digest.
 *
 * @throws ProtocolError
 */
export function readTransaction(reader: JuteReader): Transaction {
  const sessionId = wideId(reader.readInt(), reader.readInt());
  const cxid = reader.readInt();
  const zxid = reader.readLong();
  const timeMs = reader.readLong();
  const type = reader.readInt();
  const change = readChange(reader, type);
  return { sessionId, cxid, zxid, timeMs, change, digest: readDigest(reader) };
}

function readDigest(reader: JuteReader): DigestWords | undefined {
  if (reader.remaining < DIGEST_BYTES || !reader.skipIfNext(VERSION_BYTES)) return undefined;
  return { high: reader.readInt() >>> 0, low: reader.readInt() >>> 0 };
}

function readChange(reader: JuteReader, type: number): Change {
  switch (type) {
    case OpCode.createSession:
      return { type: 'createSession', timeoutMs: reader.readInt() };
    case OpCode.closeSession:
      return { type: 'closeSession', paths: readPathsOfSession(reader) };
    case OpCode.error:
      return { type: 'error', code: reader.readInt() };
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return readCreate(reader, type);
    case OpCode.delete:
    case OpCode.deleteContainer:
      return { type: 'delete', path: reader.readPresentString() };
    case OpCode.setData:
    case OpCode.reconfig: {
      const path = reader.readPresentString();
      return { type: 'setData', path, data: reader.readBuffer(), version: reader.readInt() };
    }
    case OpCode.setACL: {
      const path = reader.readPresentString();
      return { type: 'setACL', path, acls: readAcls(reader), version: reader.readInt() };
    }
    case OpCode.check: {
      const path = reader.readPresentString();
      reader.readInt();
      return { type: 'check', path };
    }
    case OpCode.multi:
      return readMulti(reader);
    default:
      throw new ProtocolError('badOperation', `unknown transaction type ${type}`);
  }
}

function readCreate(reader: JuteReader, type: number): Change {
  const path = reader.readPresentString();
  const data = reader.readBuffer();
  const acls = readAcls(reader);
  const isPlain = type === OpCode.create || type === OpCode.create2;
  const isEphemeral = isPlain && reader.readBool();
  const parentCversion = reader.remaining < 4 ? undefined : reader.readInt();
  const ttlMs = type === OpCode.createTTL ? reader.readLong() : 0;
  const other = type === OpCode.createTTL ? 'ttl' : 'container';
  const kind = isPlain ? (isEphemeral ? 'ephemeral' : 'persistent') : other;
  return { type: 'create', path, data, acls, kind, ttlMs, parentCversion };
}

/** If the paths are omitted, the digest may follow directly. Two paths would be longer than it. */
function readPathsOfSession(reader: JuteReader): readonly string[] | undefined {
  if (reader.remaining < 4) return undefined;
  const isDigest = reader.remaining === DIGEST_BYTES && isNext(reader, VERSION_BYTES);
  return isDigest ? undefined : reader.readStrings();
}

/** Reads each operation from its own buffer, because an error may still carry the original body. */
function readMulti(reader: JuteReader): Change {
  const changes: Change[] = [];
  const count = reader.readVectorLength(8);
  for (let i = 0; i < count; i++) {
    const type = reader.readInt();
    const body = reader.readBuffer() ?? new Uint8Array(0);
    const isError = type === OpCode.error;
    changes.push(isError ? { type: 'error', code: 0 } : readChange(new JuteReader(body), type));
  }
  return { type: 'multi', changes };
}
