import { crc32 } from 'node:zlib';
import { expect, it } from 'vitest';
import { crcOf, crcOfRange, crcOfViewed } from '../src/crc.ts';

it("checksums are zlib's at every length", () => {
  const bytes = Uint8Array.from({ length: 700 }, (_, at) => at * 167 + 13);
  for (let to = 3; to <= bytes.length; to += 1) {
    const part = bytes.subarray(3, to);
    expect(crcOfRange(bytes, 3, to)).toBe(crc32(part));
    expect(crcOfViewed(bytes, new DataView(bytes.buffer), 3, to)).toBe(crc32(part));
    expect(crcOf(part, 0xdead_beef)).toBe(crc32(part, 0xdead_beef));
  }
});
