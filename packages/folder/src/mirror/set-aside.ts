import * as fs from 'node:fs';
import { join } from 'node:path';
import { codeOf } from '../errors.ts';
import { attributesOf, secondsOf } from '../local/files.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { bytesOfText, native, parentOf, textOfBytes } from '../paths.ts';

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

  #create(): string {
    fs.mkdirSync(native(this.#base), { recursive: true, mode: 0o700 });
    const time = new Date().toISOString().slice(0, 19).replaceAll(':', '');
    return bytesOfText(fs.mkdtempSync(`${textOfBytes(this.#base)}/${time}Z-`));
  }
}
