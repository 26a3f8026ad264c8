/* The file systems that are mounted above and inside the folders. */
import * as fs from 'node:fs';
import { posix } from 'node:path';
import { FolderError } from '../errors.ts';
import { native, textOfBytes } from '../paths.ts';

export interface Mount {
  readonly place: string;
  /** By its own option. A file system that has become read-only after an error does not count. */
  readonly isReadOnly: boolean;
  /** Its line of /proc/self/mountinfo. */
  readonly line: string;
}

const unescaped = (text: string): string =>
  text.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));

/** Of several at one place, it returns the visible one. */
export function readMounts(): readonly Mount[] {
  const lines = fs.readFileSync('/proc/self/mountinfo', 'latin1').trimEnd().split('\n');
  const mounts = lines.map((line) => {
    const [place = '', options = ''] = line.split(' ').slice(4);
    return { place: unescaped(place), isReadOnly: options.startsWith('ro'), line };
  });
  return [...new Map(mounts.map((it) => [it.place, it])).values()];
}

/** The real path, as far as it can be found without entering a mount in `avoided`, which may hang. */
export function realPathAvoiding(path: string, avoided: ReadonlySet<string>, links = 40): string {
  const names = path.split('/').filter(Boolean);
  let real = '';
  for (const [at, name] of names.entries()) {
    const [place, rest] = [posix.join(real || '/', name), names.slice(at + 1)];
    if (avoided.has(place)) return posix.join(place, ...rest);
    if (links > 0 && statOf(place)?.isSymbolicLink()) {
      const target = posix.resolve(real || '/', fs.readlinkSync(native(place), 'latin1'), ...rest);
      return realPathAvoiding(target, avoided, links - 1);
    }
    real = place;
  }
  return real;
}

function statOf(place: string): fs.Stats | undefined {
  try {
    return fs.lstatSync(native(place));
  } catch {
    return undefined;
  }
}

function identityOf(place: string): string | undefined {
  const stats = statOf(place);
  return stats && `${stats.dev} ${stats.ino}`;
}

/** A volume that is unmounted looks like a folder whose files were all deleted, which it is not. */
export class Volumes {
  /** The identity of each one's root directory, by its place. */
  readonly #roots = new Map<string, string>();
  #file: string | undefined;

  /** Says which volume has gone, and what to do. It is cheap enough for every answer. */
  get lost(): string | undefined {
    const [lost] = [...this.#roots].find(([place, root]) => identityOf(place) !== root) ?? [];
    if (lost === undefined) return undefined;
    return `the volume at ${textOfBytes(lost)} is no longer mounted: mount it, or restart this replica to do without it`;
  }

  /** A successor could neither replace such a file nor delete it. */
  get problem(): string | undefined {
    if (this.#file === undefined) return this.lost;
    const remedy = 'mount it read-only, mount its directory, or leave it out with --exclude';
    return `${textOfBytes(this.#file)} is a single writable file that is mounted into the folder, and cannot be replicated: ${remedy}`;
  }

  /** @throws FolderError */
  check(): void {
    const { problem } = this;
    if (problem !== undefined) throw new FolderError(problem);
  }

  /** @param isAccepted whatever is mounted at these places now is expected there from now on */
  update(places: readonly string[], isAccepted: boolean): void {
    this.#file = places.find((it) => statOf(it)?.isFile());
    for (const place of isAccepted ? places : []) {
      if (statOf(place)?.isDirectory()) this.#roots.set(place, identityOf(place)!);
    }
  }
}
