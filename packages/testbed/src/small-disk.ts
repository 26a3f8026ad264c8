import { closeSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './commands.ts';
import { newName, onExit, unmount } from './leftovers.ts';

const BALLAST = '.ballast';
const CHUNK_BYTES = 64 * 1024;

const mounted = new Set<SmallDisk>();
onExit(() => mounted.forEach((disk) => disk.remove()));

/** An in-memory file system mounted on a directory, small enough to be filled. Requires root. */
export class SmallDisk {
  readonly #directory: string;
  readonly #ballast: string;

  /** @param directory an existing, empty directory */
  constructor(directory: string, bytes: number) {
    this.#directory = directory;
    this.#ballast = join(directory, BALLAST);
    const options = ['-t', 'tmpfs', '-o', `size=${bytes},mode=0700`];
    run('mount', [...options, `${newName()}-disk`, directory]);
    mounted.add(this);
  }

  /** Fills the disk completely, so that writes fail with ENOSPC. */
  fill(): void {
    const file = openSync(this.#ballast, 'a');
    try {
      for (let bytes = CHUNK_BYTES; bytes > 0;) bytes = write(file, bytes) ? bytes : bytes >>> 1;
    } finally {
      closeSync(file);
    }
  }

  /** Resizes the disk, but not below the space in use. A smaller disk fills faster. */
  resize(bytes: number): void {
    run('mount', ['-o', `remount,size=${bytes}`, this.#directory]);
  }

  /** Does what the kernel does after an error of the device. */
  makeReadOnly(): void {
    run('mount', ['-o', 'remount,ro', this.#directory]);
  }

  /** Undoes `fill`. */
  empty(): void {
    rmSync(this.#ballast, { force: true });
  }

  remove(): void {
    if (mounted.delete(this)) unmount(this.#directory);
  }
}

let answer: { readonly reason: string | undefined } | undefined;

/**
 * Returns the reason why a SmallDisk cannot be created here, or undefined. Tries once to find out.
 */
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

/** @returns false if the bytes do not fit */
function write(file: number, bytes: number): boolean {
  try {
    writeSync(file, new Uint8Array(bytes));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return false;
    throw error;
  }
}
