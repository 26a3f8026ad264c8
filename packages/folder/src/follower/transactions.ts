import { SUPER_JOURNAL } from '../local/super-journals.ts';
import type { EventType } from '../local/watch.ts';

/** Tells the program's databases from SQLite files that it only stores, by their rollback journals. */
export class Transactions {
  readonly #databases = new Set<string>();
  #spansDatabases = false;

  readonly onChange = (path: string, type: EventType): void => {
    if (path.endsWith('-journal')) this.#databases.add(path.slice(0, -'-journal'.length));
    else if (type !== 'rename') return;
    else if (SUPER_JOURNAL.test(path)) this.#spansDatabases = true;
    else this.#databases.delete(path);
  };

  /** None after a transaction over attached databases, which would not be atomic in WAL mode. */
  takeDatabases(): readonly string[] {
    const paths = this.#spansDatabases ? [] : [...this.#databases];
    this.#databases.clear();
    return paths;
  }
}
