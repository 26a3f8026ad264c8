import { closeSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './commands.ts';
import { newName, unmount } from './leftovers.ts';

const BALLAST = '.ballast';
const CHUNK_BYTES = 64 * 1024;

const mounted = new Set<SmallDisk>();
process.on('exit', () => mounted.forEach((disk) => disk.remove()));

/**
 * A file system of its own on a directory, in memory and so small that it can be filled. Needs
 * root.
 */
export class SmallDisk {
  readonly #directory: string;
  readonly #ballast: string;

  /** @param directory is there, and empty */
  constructor(directory: string, bytes: number) {
    this.#directory = directory;
    this.#ballast = join(directory, BALLAST);
    const options = ['-t', 'tmpfs', '-o', `size=${bytes},mode=0700`];
    run('mount', [...options, `${newName()}-disk`, directory]);
    mounted.add(this);
  }

  /** To the last byte: whoever writes gets ENOSPC. */
  fill(): void {
    const file = openSync(this.#ballast, 'a');
    try {
      for (let bytes = CHUNK_BYTES; bytes > 0;) bytes = write(file, bytes) ? bytes : bytes >>> 1;
    } finally {
      closeSync(file);
    }
  }

  /** Not below what is in use. A small disk is filled sooner. */
  resize(bytes: number): void {
    run('mount', ['-o', `remount,size=${bytes}`, this.#directory]);
  }

  /** Makes room again. */
  empty(): void {
    rmSync(this.#ballast, { force: true });
  }

  remove(): void {
    if (mounted.delete(this)) unmount(this.#directory);
  }
}

let answer: { readonly reason: string | undefined } | undefined;

/** Why no SmallDisk can be made here; undefined when one can. Found out by making one, once. */
export function whyNoMounts(): string | undefined {
  answer ??= { reason: tryToMount() };
  return answer.reason;
}

function tryToMount(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'mounts need Linux and root';
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-mount-'));
  try {
    new SmallDisk(directory, CHUNK_BYTES).remove();
    return undefined;
  } catch (error) {
    return (error as Error).message;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** @returns false when there is no room for so much */
function write(file: number, bytes: number): boolean {
  try {
    writeSync(file, new Uint8Array(bytes));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return false;
    throw error;
  }
}
