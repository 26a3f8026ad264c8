import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { TestNode } from './test-node.ts';

/** The path of a node's newest snapshot. */
export function snapshotOf({ dataDirectory }: TestNode): string | undefined {
  const name = readdirSync(dataDirectory).findLast((each) => each.endsWith('.state'));
  return name && join(dataDirectory, name);
}

/** Flips a bit of `text` in a snapshot; with 'valid' the checksum of its chunk follows. */
export function alterSnapshot(path: string, text: string, checksum: 'valid' | 'stale'): void {
  const bytes = readFileSync(path);
  const at = bytes.indexOf(text);
  if (at < 0) throw new Error(`${path} does not hold ${text}`);
  bytes[at]! ^= 1;
  const endOf = (chunk: number): number => chunk + 12 + bytes.readUInt32LE(chunk + 4);
  let chunk = bytes.readUInt32LE(12);
  while (endOf(chunk) <= at) chunk = endOf(chunk);
  if (checksum === 'valid') {
    bytes.writeUInt32LE(crc32(bytes.subarray(chunk + 4, endOf(chunk))), chunk);
  }
  writeFileSync(path, bytes, { flag: 'r+' });
}
