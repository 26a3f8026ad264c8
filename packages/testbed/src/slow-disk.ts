import { execFileSync, spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from './commands.ts';
import { whyNoFailingDisks } from './failing-disk.ts';
import { newName, onExit, unmount } from './leftovers.ts';

const PROGRAM = fileURLToPath(new URL('../dist/slow-disk-process.js', import.meta.url));
/** The image is sparse. */
const DISK_SIZE = '2G';
/** The setting has a fixed width, so that one write replaces it. */
const SETTING_CHARACTERS = 16;

const mounted = new Set<SlowDisk>();
onExit(() => mounted.forEach((disk) => disk.remove()));

/** Returns the reason why a SlowDisk cannot be used here, or undefined. */
export function whyNoSlowDisks(): string | undefined {
  return whyNoFailingDisks() ?? (existsSync('/dev/fuse') ? undefined : '/dev/fuse is missing');
}

/**
 * An ext4 file system whose flushes take a chosen time, for programs in any language. It is a loop
 * device on a FUSE file. It has no journal, so that one `fsync` is one flush of the device.
 */
export class SlowDisk {
  /** The root of the file system. */
  readonly directory: string;
  readonly #home: string;
  readonly #device: string;
  readonly #setting: string;
  #isHung = false;

  /** @param parent an existing directory, which gets a subdirectory until `remove` */
  constructor(parent: string, flushMs: number) {
    const name = newName();
    this.#home = join(parent, name);
    this.directory = join(this.#home, 'root');
    this.#device = join(this.#home, 'device');
    this.#setting = join(this.#home, 'flush-ms');
    mkdirSync(this.directory, { recursive: true });
    mounted.add(this);
    const image = join(this.#home, 'image');
    for (const file of [this.#device, this.#setting]) writeFileSync(file, '');
    this.setFlushMs(flushMs);
    run('mkfs.ext4', ['-q', '-F', '-O', '^has_journal', '-N', '4096', image, DISK_SIZE]);
    this.#serve(name, image);
    run('mount', ['-o', 'loop,noinit_itable', this.#device, this.directory]);
  }

  /** Sets the duration of each flush from now on. */
  setFlushMs(flushMs: number): void {
    writeFileSync(this.#setting, String(flushMs).padEnd(SETTING_CHARACTERS), { flag: 'r+' });
  }

  /** Makes every write wait, until `resume`. */
  hang(): void {
    run('fsfreeze', ['--freeze', this.directory]);
    this.#isHung = true;
  }

  resume(): void {
    if (this.#isHung) run('fsfreeze', ['--unfreeze', this.directory]);
    this.#isHung = false;
  }

  remove(): void {
    if (!mounted.delete(this)) return;
    this.resume();
    unmount(this.directory);
    unmount(this.#device);
    rmSync(this.#home, { recursive: true, force: true });
  }

  /** Mounts the FUSE file, and starts the process that serves it until it is unmounted. */
  #serve(name: string, image: string): void {
    const fuse = openSync('/dev/fuse', 'r+');
    try {
      const options = 'fd=3,rootmode=100000,user_id=0,group_id=0';
      const args = ['--internal-only', '-t', 'fuse', '-o', options, name, this.#device];
      execFileSync('mount', args, { stdio: ['ignore', 'ignore', 'pipe', fuse] });
      // Detached, so that Ctrl-C does not end it before the file system has been unmounted.
      spawn(process.execPath, [PROGRAM, image, this.#setting], {
        stdio: ['ignore', 'ignore', 'inherit', fuse],
        detached: true,
      }).unref();
    } finally {
      closeSync(fuse);
    }
  }
}
