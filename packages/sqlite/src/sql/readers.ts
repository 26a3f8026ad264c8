import { type Connection, openConnection } from './connection.ts';
import { defineClock } from './functions.ts';
import { type Commits, Reader } from './reader.ts';

/** A reader with SQLite's own clock, which is faster, and one whose time can be set. */
export class Readers {
  readonly usual: Reader;
  readonly #file: string;
  readonly #commits: Commits;
  readonly #clock = { timeMs: 0, isLocal: true };
  #timed: { readonly connection: Connection; readonly reader: Reader } | undefined;

  /** @param connection a read-only connection to the file, which the caller closes */
  constructor(file: string, connection: Connection, commits: Commits) {
    this.usual = new Reader(connection, commits);
    this.#file = file;
    this.#commits = commits;
  }

  at(timeMs: number | undefined): Reader {
    if (timeMs === undefined) return this.usual;
    this.#clock.timeMs = timeMs;
    if (this.#timed === undefined) {
      const connection = openConnection(this.#file, { readOnly: true });
      defineClock(connection, this.#clock);
      this.#timed = { connection, reader: new Reader(connection, this.#commits) };
    }
    return this.#timed.reader;
  }

  close(): void {
    this.#timed?.connection.close();
  }
}
