/*
 * A replica whose log cannot grow loses its lock without notice, and the program may fill the disk.
 * So a file reserves some room. It is deleted when the disk is full, which allows a planned move.
 * The program also moves away from a folder in which it cannot write.
 */
import { randomFillSync } from 'node:crypto';
import { rmdirSync } from 'node:fs';
import { rm, rmdir, stat, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

const MIB = 2 ** 20;
const RESERVE_BYTES = 4 * MIB;
const CHUNK_BYTES = 64 * 1024;
/** The disk is full below the first, until it has the second again. */
const FULL_BYTES = MIB;
const ROOMY_BYTES = 2 * RESERVE_BYTES;
const POLL_MS = 500;
/** Longer than a file system is frozen for a snapshot. */
const HANG_MS = 10_000;

export const HANGING = 'not responding';

/** Removing a name that does not exist changes nothing, but waits and fails as any write does. */
const absentIn = (folder: string): string => join(folder, '.bellwether-probe');

export interface Disks {
  readonly stateDirectory: string;
  /** Those of `--data`, which may be on other disks. */
  readonly folders: readonly string[];
  readonly hasLostVolume: () => boolean;
}

/** @param onChange gets the fault, which completes "the disk of this replica is ..." */
export async function watchDisks(disks: Disks, onChange: (fault: string | undefined) => void) {
  const reserve = join(disks.stateDirectory, 'reserve');
  let isReserved = (await stat(reserve).catch(() => undefined))?.size === RESERVE_BYTES;
  let fault: string | undefined;
  const report = (found: string | undefined): void => {
    if (found !== fault) onChange((fault = found));
  };
  for (let isFull = false; ;) {
    const freeBytes = await freeBytesIn(disks.stateDirectory);
    const wasFull: boolean = isFull;
    isFull = freeBytes < (wasFull ? ROOMY_BYTES : FULL_BYTES);
    if (isFull && !wasFull) await rm(reserve, { force: true }).catch(() => undefined);
    if (isFull) isReserved = false;
    else if (!isReserved && freeBytes >= ROOMY_BYTES) {
      isReserved = true;
      await writeFile(reserve, incompressible()).catch(() => undefined);
    }
    const timer = setTimeout(report, HANG_MS, HANGING).unref();
    report(isFull ? 'full' : await faultOfFolders(disks, fault === 'full'));
    clearTimeout(timer);
    await delay(POLL_MS, undefined, { ref: false });
  }
}

export async function faultOfFolders(disks: Disks, wasFull: boolean): Promise<string | undefined> {
  if (disks.hasLostVolume()) return 'no longer mounted';
  for (const folder of disks.folders) {
    const error = await rmdir(absentIn(folder)).catch((it: NodeJS.ErrnoException) => it);
    if (error?.code === 'EROFS') return 'read-only';
    if (error?.code === 'EIO') return 'failing';
    if ((await freeBytesIn(folder)) < (wasFull ? ROOMY_BYTES : FULL_BYTES)) return 'full';
  }
  return undefined;
}

/** Blocks the thread until each folder's disk accepts writes. */
export function blockUntilWritable(folders: readonly string[]): void {
  for (const folder of folders) {
    try {
      rmdirSync(absentIn(folder));
    } catch {
      // Any answer will do.
    }
  }
}

/** Infinity if the file system does not say. */
async function freeBytesIn(directory: string): Promise<number> {
  const space = await statfs(directory).catch(() => undefined);
  if (space === undefined || space.blocks === 0) return Infinity;
  return (process.getuid?.() === 0 ? space.bfree : space.bavail) * space.bsize;
}

function* incompressible(): Generator<Buffer> {
  const chunk = Buffer.alloc(CHUNK_BYTES);
  for (let bytes = 0; bytes < RESERVE_BYTES; bytes += CHUNK_BYTES) yield randomFillSync(chunk);
}
