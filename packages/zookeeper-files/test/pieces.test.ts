import { describe, expect, test } from 'vitest';
import { adler32 } from '../src/adler32.ts';
import { crc32 } from '../src/crc32.ts';
import { dataFileOf } from '../src/file-names.ts';
import { zookeeperPassword } from '../src/session-password.ts';
import { unpackSnappy } from '../src/snappy.ts';
import { TreeDigest, zookeeperDigestText } from '../src/znode-digest.ts';
import { ZnodeRecord } from '../src/znode-record.ts';

const bytesOf = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text));
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

describe('the building blocks of the files', () => {
  test('checksums match their standards', () => {
    expect(adler32(bytesOf('Wikipedia'), 0, 9)).toBe(0x11e60398);
    expect(crc32(bytesOf('123456789'))).toBe(0xcbf43926);
    // Long enough to require intermediate modulo reductions.
    const ones = new Uint8Array(100_000).fill(255);
    expect(adler32(ones, 0, ones.length)).toBe(slowAdler(ones));
  });

  test('a password is derived from its session id', () => {
    expect(hex(zookeeperPassword(0x13a70ca1bc30000n))).toBe('1f4b9c44c00733919598b1f8091eb2e7');
    expect(hex(zookeeperPassword(0x100004330430000n))).toBe('9fdc399840fb02de154601fc89fd7fd8');
  });

  test('the digest of a new server', () => {
    const digest = new TreeDigest();
    for (const path of ['/', '/zookeeper', '/zookeeper/quota']) {
      digest.add(Object.assign(new ZnodeRecord(), { path, data: new Uint8Array(0) }));
    }
    expect(zookeeperDigestText(digest)).toBe('51c6d660');
  });

  test('file names, with any compression suffix', () => {
    expect(dataFileOf('snapshot.1b00000060')).toMatchObject({
      kind: 'snapshot',
      zxid: 0x1b00000060,
    });
    expect(dataFileOf('snapshot.5d3.gz')).toMatchObject({ packing: 'gzip', zxid: 0x5d3 });
    expect(dataFileOf('log.1')).toMatchObject({ kind: 'log', zxid: 1 });
    for (const name of ['snapshot.5d3.tmp', 'log.', 'currentEpoch', 'log.1.gz', 'snapshot.xyz']) {
      expect(dataFileOf(name)).toBeUndefined();
    }
  });

  test('Snappy: literals, overlapping copies, and invalid input', () => {
    // 10 bytes: the literal "ab", then 8 from 2 back.
    const packed = Uint8Array.of(10, 0b0000_0100, 0x61, 0x62, 0b0001_0001, 2);
    expect(Buffer.from(unpackSnappy(packed) ?? []).toString()).toBe('ababababab');
    expect(unpackSnappy(packed.subarray(0, 4))).toBeUndefined();
    expect(unpackSnappy(Uint8Array.of(10, 0b0001_0001, 2))).toBeUndefined();
    expect(unpackSnappy(new Uint8Array(0))).toBeUndefined();
  });
});

function slowAdler(bytes: Uint8Array): number {
  let [a, b] = [1, 0];
  for (const byte of bytes) {
    a = (a + byte) % 65_521;
    b = (b + a) % 65_521;
  }
  return b * 65_536 + a;
}
