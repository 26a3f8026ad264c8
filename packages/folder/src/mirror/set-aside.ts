import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { codeOf, unlessGone } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import { attributesOf, secondsOf } from '../local/files.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { pace } from '../pace.ts';
import { bytesOfText, native, parentOf, textOfBytes } from '../paths.ts';

/** In the names of the directories with copies. */
const OF_COPIES = 'unsent-';

/** Keeps the files that the cluster has never had, in `set-aside/<time>/` of the state directory. */
export class SetAside {
  readonly #local: LocalFolders;
  readonly #base: string;
  #directory: string | undefined;

  constructor(stateDirectory: string, local: LocalFolders) {
    this.#base = bytesOfText(join(stateDirectory, 'set-aside'));
    this.#local = local;
  }

  /** The next file begins a new directory. */
  endBatch(): void {
    this.#directory = undefined;
  }

  /** Moves a file or a symbolic link, and returns the batch's directory. */
  async move(path: string, stats: fs.Stats): Promise<string> {
    const isTaken = (directory: string): boolean =>
      fs.lstatSync(native(`${directory}/${path}`), { throwIfNoEntry: false }) !== undefined;
    if (this.#directory === undefined || isTaken(this.#directory)) this.#directory = this.#create();
    const directory = this.#directory;
    const target = native(`${directory}/${path}`);
    fs.mkdirSync(native(`${directory}/${parentOf(path)}`), { recursive: true });
    try {
      this.#local.inParent(path, (place) => fs.renameSync(place, target));
    } catch (error) {
      if (codeOf(error) !== 'EXDEV') throw error;
      await this.#copy(path, stats, target);
      this.#local.inParent(path, (place) => fs.unlinkSync(place));
    }
    return textOfBytes(directory);
  }

  /** Leaves the file in place, and returns the batch's directory. Do not mix it with `move`. */
  async copy(path: string, stats: fs.Stats): Promise<string> {
    const directory = (this.#directory ??= this.#create(OF_COPIES));
    fs.mkdirSync(native(`${directory}/${parentOf(path)}`), { recursive: true });
    await this.#copy(path, stats, native(`${directory}/${path}`));
    return textOfBytes(directory);
  }

  /** The bytes that `copy` may still add. Nobody has asked for copies, so they must fill no disk. */
  async roomForCopies(): Promise<number> {
    const { unsentCopiesBytesMax: bytesMax, unsentFileBytesMin } = FOLDER_LIMITS;
    const namesIn = (place: string): string[] =>
      unlessGone(() => fs.readdirSync(native(place), 'latin1')) ?? [];
    let used = 0;
    const add = async (place: string): Promise<void> => {
      const stats = fs.lstatSync(native(place));
      if (stats.isDirectory()) for (const name of namesIn(place)) await add(`${place}/${name}`);
      else used += Math.max(stats.size, unsentFileBytesMin);
      await pace();
    };
    for (const name of namesIn(this.#base))
      if (name.includes(OF_COPIES)) await add(`${this.#base}/${name}`);
    const { bavail, bsize } = fs.statfsSync(native(dirname(this.#base)));
    return Math.min(bytesMax - used, bavail * bsize - bytesMax);
  }

  async #copy(path: string, stats: fs.Stats, target: string | Buffer): Promise<void> {
    if (stats.isSymbolicLink()) return fs.symlinkSync(native(this.#local.readLink(path)!), target);
    const source = this.#local.open(path);
    if (source === undefined) return;
    try {
      await fs.promises.copyFile(`/proc/self/fd/${source}`, target);
      const copy = await fs.promises.open(target);
      await copy.utimes(stats.atime, secondsOf(attributesOf(stats)));
      await copy.sync();
      await copy.close();
    } finally {
      fs.closeSync(source);
    }
  }

  #create(label = ''): string {
    fs.mkdirSync(native(this.#base), { recursive: true, mode: 0o700 });
    const time = new Date().toISOString().slice(0, 19).replaceAll(':', '');
    return bytesOfText(fs.mkdtempSync(`${textOfBytes(this.#base)}/${time}Z-${label}`));
  }
}
