import { openConnection, type Connection } from '../sql/connection.ts';

/**
 * A read transaction on its own connection. While it lasts, no checkpoint passes the last commit
 * before it, and the frames that are not yet in the database file stay in the WAL.
 */
export class Pin {
  readonly userVersion: number;
  readonly #connection: Connection;

  constructor(path: string) {
    this.#connection = openConnection(path, { readOnly: true });
    try {
      this.#connection.exec('BEGIN');
      this.userVersion = Number(this.#connection.query('PRAGMA user_version')[0]![0]);
    } catch (error) {
      this.release();
      throw error;
    }
  }

  release(): void {
    this.#connection.close();
  }
}
