/*
 * An event does not say which part of a file has changed, so a file is compared in full. For a large
 * log or upload that would take too long. So while the program keeps it open only for appending, or
 * only for writing and at its end, just its ends are compared. The rest follows when it is closed.
 */
import * as fs from 'node:fs';

const { O_APPEND, O_WRONLY, O_RDWR } = fs.constants;

/** The program's descriptors for writing to one file. */
export class Appenders {
  readonly #place: string;
  /** Their links in /proc. */
  readonly #links: readonly string[];

  private constructor(place: string, links: readonly string[]) {
    this.#place = place;
    this.#links = links;
  }

  /** Undefined unless there are some, and all have only added to the first `size` bytes. */
  static find(pids: readonly number[], place: string, size: number): Appenders | undefined {
    const links = pids.flatMap(linksOf).filter((link) => targetOf(link) === place);
    const writers = links.filter((link) => roleOf(link, size) !== 'reader');
    const found = new Appenders(place, writers);
    return writers.length > 0 && found.areBeyond(size) ? found : undefined;
  }

  get areOpen(): boolean {
    return this.#links.every((link) => targetOf(link) === this.#place);
  }

  areBeyond(size: number): boolean {
    return this.areOpen && this.#links.every((link) => roleOf(link, size) === 'appender');
  }
}

const linksOf = (pid: number): readonly string[] =>
  tried(() => fs.readdirSync(`/proc/${pid}/fd`))?.map((it) => `/proc/${pid}/fd/${it}`) ?? [];

const targetOf = (link: string): string | undefined => tried(() => fs.readlinkSync(link, 'latin1'));

function roleOf(link: string, size: number): 'reader' | 'appender' | 'writer' {
  const info = tried(() => fs.readFileSync(link.replace('/fd/', '/fdinfo/'), 'latin1')) ?? '';
  const flags = parseInt(/^flags:\s*(\d+)/m.exec(info)?.[1] ?? '0', 8);
  if ((flags & (O_WRONLY | O_RDWR)) === 0) return 'reader';
  if ((flags & O_APPEND) !== 0) return 'appender';
  // A database reads its file too, and `pwrite` does not move the position.
  const position = Number(/^pos:\s*(\d+)/m.exec(info)?.[1]);
  return (flags & O_WRONLY) !== 0 && position >= Math.max(1, size) ? 'appender' : 'writer';
}

/** A process may end at any moment, or belong to another user. */
function tried<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
