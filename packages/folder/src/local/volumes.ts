/* The file systems that are mounted above and inside the folders. */
import * as fs from 'node:fs';
import { FolderError } from '../errors.ts';
import { native, textOfBytes } from '../paths.ts';

export interface Mount {
  readonly place: string;
  /** Its line of /proc/self/mountinfo. */
  readonly line: string;
}

const unescaped = (text: string): string =>
  text.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));

export function readMounts(): readonly Mount[] {
  const lines = fs.readFileSync('/proc/self/mountinfo', 'latin1').split('\n');
  return lines.map((line) => ({ place: unescaped(line.split(' ')[4] ?? ''), line }));
}

function identityOf(place: string): string | undefined {
  try {
    const { dev, ino } = fs.lstatSync(native(place));
    return `${dev} ${ino}`;
  } catch {
    return undefined;
  }
}

/** A volume that is unmounted looks like a folder whose files were all deleted, which it is not. */
export class Volumes {
  /** The identity of each one's root directory, by its place. */
  readonly #roots = new Map<string, string>();

  /** Says which volume has gone, and what to do. It is cheap enough for every answer. */
  get problem(): string | undefined {
    const [lost] = [...this.#roots].find(([place, root]) => identityOf(place) !== root) ?? [];
    if (lost === undefined) return undefined;
    return `the volume at ${textOfBytes(lost)} is no longer mounted: mount it, or restart this replica to do without it`;
  }

  /** @throws FolderError */
  check(): void {
    const { problem } = this;
    if (problem !== undefined) throw new FolderError(problem);
  }

  /** Accepts whatever is mounted at these places now. */
  accept(places: readonly string[]): void {
    for (const place of places) {
      const root = identityOf(place);
      if (root !== undefined) this.#roots.set(place, root);
    }
  }
}
