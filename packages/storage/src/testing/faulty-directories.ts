import type { Random } from '@bellwether/raft';
import { directoryOf, isInTree } from './faulty-disk.ts';

/** A disk's directories. A new one is durable once its parent has been flushed. */
export class Directories {
  /** By path: true if the directory is durable. */
  readonly #all = new Map<string, boolean>([['', true]]);

  has(path: string): boolean {
    return this.#all.has(path);
  }

  /** Also creates missing parents. */
  make(path: string): void {
    if (this.#all.has(path)) return;
    this.make(directoryOf(path));
    this.#all.set(path, false);
  }

  removeTree(root: string): void {
    for (const path of this.#all.keys()) if (isInTree(path, root)) this.#all.delete(path);
  }

  makeDurable(parent: string): void {
    for (const path of this.#all.keys()) {
      if (path !== '' && directoryOf(path) === parent) this.#all.set(path, true);
    }
  }

  /** Simulates a power cut, which may lose each new directory. Returns the lost ones. */
  crash(random: Random): readonly string[] {
    const lost: string[] = [];
    for (const [path, isDurable] of this.#all) {
      // A directory always comes after its parent in the map.
      const isLost = !this.#all.has(directoryOf(path)) || (!isDurable && random() >= 0.5);
      if (isLost) lost.push(path);
      if (isLost) this.#all.delete(path);
      else this.#all.set(path, true);
    }
    return lost;
  }

  copy(): Directories {
    const copy = new Directories();
    for (const [path, isDurable] of this.#all) copy.#all.set(path, isDurable);
    return copy;
  }
}
