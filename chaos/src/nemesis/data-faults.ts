/* Faults that destroy a node's data, which it must repair automatically. */
import { closeSync, fstatSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { NOTHING_TO_HEAL, type Begin } from './scene.ts';

/** Segments and snapshots in use, of the default group and of the named ones. */
const IN_USE = /^(groups\/(\d+\/)?)?(log-\d+\.seg|snapshot-\d+\.state)$/;
const BATCH_MAGIC = 'BWB1';
const SEGMENT_HEADER_BYTES = 4096;

export const diskWiped: Begin = async ({ cluster, node }) => {
  let isWiping = true;
  cluster.harmed.add(node, () => isWiping);
  const mayStart = node.keepDown();
  await node.kill();
  node.wipe();
  isWiping = false;
  mayStart();
  return () => Promise.resolve(node.start());
};

/** Half of the flips are left for the scrubber to find, and half for the next start. */
export const bitFlip: Begin = async ({ cluster, strike, node }) => {
  cluster.harmed.add(node, flipBitIn(node.dataDirectory, strike.amount));
  if (strike.durationMs % 2 === 0) return NOTHING_TO_HEAL;
  await node.kill();
  return () => Promise.resolve(node.start());
};

/** @returns whether the damaged file is still in place */
function flipBitIn(directory: string, chance: number): () => boolean {
  try {
    const all = readdirSync(directory, { recursive: true, encoding: 'utf8' });
    const names = all.filter((name) => IN_USE.test(name));
    const place = chance * names.length;
    const path = join(directory, names[Math.floor(place)] ?? 'none');
    const inode = flipBit(path, place % 1);
    return () => statSync(path, { throwIfNoEntry: false })?.ino === inode;
  } catch (error) {
    // The node may have removed the file in the meantime.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return () => false;
    throw error;
  }
}

/** Spares the last batch of a segment: damage there looks like a torn write. @returns the inode */
function flipBit(path: string, share: number): number {
  const file = openSync(path, 'r+');
  try {
    const bytes = readFileSync(file);
    const lastBatch = Math.max(SEGMENT_HEADER_BYTES, bytes.lastIndexOf(BATCH_MAGIC) - 4);
    const at = Math.floor(share * (path.endsWith('.seg') ? lastBatch : bytes.length));
    writeSync(file, Uint8Array.of((bytes[at] ?? 0) ^ (1 << (at % 8))), 0, 1, at);
    return fstatSync(file).ino;
  } finally {
    closeSync(file);
  }
}
