import { JuteReader, ProtocolError } from '@bellwether/protocol';
import type { Adler32 } from './adler32.ts';
import { SEAL_BYTES } from './snapshot-format.ts';
import { DIGEST_VERSION, type DigestWords } from './znode-digest.ts';

/** The digest that the tree had at a zxid. */
export interface DigestAt {
  readonly zxid: number;
  readonly digest: DigestWords;
}

/** The trailer of a snapshot, after the znodes. */
export interface SnapshotEnd {
  /** Undefined if the digest is absent or has an unknown version. */
  readonly digest: DigestAt | undefined;
  /** Only from 3.9 on. */
  readonly lastZxid: number | undefined;
}

/** The length of 3.9's section with its seal. */
const LAST_ZXID_BYTES = 8 + SEAL_BYTES;

type Fail = (what: string, at: number) => Error;

/**
 * Reads the trailer and verifies its seals.
 *
 * @param rest the rest of the file, from the first seal on
 * @param sum the checksum of everything before `rest`
 * @throws the error that `fail` creates from a message and an offset within `rest`
 */
export function readSnapshotEnd(rest: Uint8Array, sum: Adler32, fail: Fail): SnapshotEnd {
  const reader = new JuteReader(rest);
  let summed = 0;
  const takeSeal = (): void => {
    const { offset } = reader;
    sum.add(rest, summed, offset);
    const expected = sum.value;
    if (reader.readLong() !== expected) throw fail('it does not match its checksum', offset);
    if (reader.readString() !== '/') throw fail('a checksum is not followed by "/"', offset);
    summed = offset;
  };
  try {
    takeSeal();
    let digest: DigestAt | undefined;
    if (reader.remaining > LAST_ZXID_BYTES) {
      digest = readDigest(reader);
      takeSeal();
    }
    if (reader.remaining === 0) return { digest, lastZxid: undefined };
    const lastZxid = reader.readLong();
    takeSeal();
    if (reader.remaining > 0)
      throw fail('unexpected data after the end of the snapshot', reader.offset);
    return { digest, lastZxid };
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    throw fail('the trailer is truncated', reader.offset);
  }
}

function readDigest(reader: JuteReader): DigestAt | undefined {
  const zxid = reader.readLong();
  const version = reader.readInt();
  if (version < DIGEST_VERSION) reader.readString();
  const high = version < DIGEST_VERSION ? 0 : reader.readInt() >>> 0;
  const low = version < DIGEST_VERSION ? 0 : reader.readInt() >>> 0;
  // A zxid of 0 means that there is no digest yet.
  return version === DIGEST_VERSION && zxid !== 0 ? { zxid, digest: { high, low } } : undefined;
}
