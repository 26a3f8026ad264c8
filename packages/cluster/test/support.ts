import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

/** Registers a cleanup, by default for the end of the test. */
export type AtEnd = (cleanUp: () => void | Promise<void>) => void;

/** A directory that is removed at the end. */
export function temporaryDirectory(atEnd: AtEnd = onTestFinished): string {
  const path = mkdtempSync(join(tmpdir(), 'bellwether-cluster-'));
  atEnd(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

/** A condition variable, notified of every change. */
export class Signal {
  readonly #waiting: { readonly holds: () => boolean; readonly resolve: () => void }[] = [];

  readonly changed = (): void => {
    for (const waiter of this.#waiting.splice(0)) {
      if (waiter.holds()) waiter.resolve();
      else this.#waiting.push(waiter);
    }
  };

  /** Resolves as soon as `holds` is true after some change. */
  readonly until = (holds: () => boolean): Promise<void> => {
    if (holds()) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push({ holds, resolve }));
  };
}
