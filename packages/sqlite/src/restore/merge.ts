/* Merges the copied rows into their table, without running any ON DELETE action. */
import { badArgument } from '../sql/parameters.ts';
import { fold } from '../sql/tokens.ts';
import { quoteName } from '../sql/values.ts';
import type { InteractiveTransaction, RestoredTable, RestoreTableOptions } from '../types.ts';
import { COLUMNS, fieldsOf, type SavedTable } from './saved-table.ts';

const OBJECTS = `SELECT type, name, sql FROM sqlite_schema WHERE tbl_name = ? COLLATE NOCASE
  ORDER BY rowid`;

type SchemaObject = Readonly<Record<'type' | 'name' | 'sql', string>>;

const listOf = (names: readonly string[], prefix = ''): string =>
  names.map((name) => prefix + quoteName(name)).join();

const isAmong = (names: readonly string[]) => (name: string) =>
  names.some((it) => fold(it) === fold(name));

export class Merge {
  readonly #tx: InteractiveTransaction;
  readonly #saved: SavedTable;
  /** Both are quoted. Statements call them `live` and `saved`. */
  readonly #table: string;
  readonly #copy: string;
  readonly #isSameRow: string;

  constructor(tx: InteractiveTransaction, saved: SavedTable, copy: string) {
    this.#tx = tx;
    this.#saved = saved;
    this.#table = quoteName(saved.name);
    this.#copy = copy;
    this.#isSameRow = `(${listOf(saved.key, 'live.')}) = (${listOf(saved.key, 'saved.')})`;
  }

  async run({ only, columns, skipTriggers }: RestoreTableOptions): Promise<RestoredTable> {
    const objects = await this.#tx.all<SchemaObject>(OBJECTS, this.#saved.name);
    if (objects.length === 0) return this.#create();
    const { rows } = await this.#tx.execute({ sql: COLUMNS, params: [this.#saved.name] });
    const present = rows.flat() as string[];
    const common = this.#saved.columns.filter(isAmong(present));
    const unknown = columns?.find((it) => !isAmong(common)(it));
    if (unknown !== undefined) {
      throw badArgument(
        `${quoteName(unknown)} is not a column of both tables: use ${listOf(common)}`,
      );
    }
    const chosen = only === 'deleted' ? [] : common.filter(isAmong(columns ?? common));
    const triggers = objects.filter(({ type }) => type === 'trigger');
    // ON CONFLICT REPLACE would delete a newer row. OR ABORT also overrides the triggers' policies.
    const hasPolicy = objects.some(
      (it) => it.type === 'table' && /\bon\s+conflict\b/i.test(it.sql),
    );
    const policy = hasPolicy ? 'OR ABORT' : '';
    const restore = async (update: () => Promise<number>) => ({
      updated: chosen.length > 0 ? await update() : 0,
      inserted: only === 'changed' ? 0 : await this.#insert(common, policy),
    });
    if (skipTriggers === true) {
      return this.#without(triggers, () => restore(() => this.#replace(chosen, present)));
    }
    const counts = await restore(() => this.#update(chosen, policy));
    // A trigger may have changed the rows again, as one does that sets the time of the last update.
    if (triggers.length > 0 && chosen.length > 0) {
      await this.#without(triggers, () => this.#update(chosen, policy));
    }
    return counts;
  }

  /** DROP TABLE has run no triggers, so these are created after the rows. */
  async #create(): Promise<RestoredTable> {
    const { name, columns, definitions, sequence } = this.#saved;
    await this.#tx.run(definitions[0]!);
    if (sequence !== null) {
      await this.#tx.run('INSERT INTO sqlite_sequence VALUES (?, ?)', name, sequence);
    }
    const isIndex = (sql: string): boolean => /^CREATE (?:UNIQUE )?INDEX/.test(sql);
    for (const sql of definitions.filter(isIndex)) await this.#tx.run(sql);
    const inserted = await this.#insert(columns, '');
    for (const sql of definitions.slice(1)) if (!isIndex(sql)) await this.#tx.run(sql);
    return { updated: 0, inserted };
  }

  #isChanged(columns: readonly string[]): string {
    const exactly = (row: string): string =>
      columns
        .map((name) => `${row}.${quoteName(name)}`)
        .map((it) => `${it} COLLATE BINARY, typeof(${it})`)
        .join();
    return `${this.#isSameRow} AND (${exactly('live')}) IS NOT (${exactly('saved')})`;
  }

  #update(columns: readonly string[], policy: string): Promise<number> {
    return this.#count(`UPDATE ${policy} ${this.#table} AS live
      SET (${listOf(columns)}) = (${listOf(columns, 'saved.')})
      FROM ${this.#copy} AS saved WHERE ${this.#isChanged(columns)}`);
  }

  /** Unlike an UPDATE, this also works if rows have exchanged the values of a unique index. */
  async #replace(columns: readonly string[], present: readonly string[]): Promise<number> {
    const fields = fieldsOf({ ...this.#saved, columns: present });
    const values = fields.map(
      (it) => `${isAmong(columns)(it) ? 'saved' : 'live'}.${quoteName(it)}`,
    );
    const [rows, key] = ['"rows to restore"', listOf(this.#saved.key)];
    await this.#tx.batch([
      'PRAGMA foreign_keys = OFF',
      `CREATE TEMP TABLE ${rows} AS SELECT ${values.map((it, at) => `${it} AS c${at}`).join()}
        FROM ${this.#copy} AS saved, ${this.#table} AS live WHERE ${this.#isChanged(columns)}`,
      `DELETE FROM ${this.#table} WHERE (${key}) IN (SELECT ${listOf(this.#saved.key, 'live.')}
        FROM ${this.#copy} AS saved, ${this.#table} AS live WHERE ${this.#isChanged(columns)})`,
    ]);
    return this.#count(
      `INSERT OR ABORT INTO ${this.#table} (${listOf(fields)}) SELECT * FROM ${rows}`,
    );
  }

  /** A row gets its rowid back, unless a newer row with another primary key has taken that. */
  #insert(columns: readonly string[], policy: string): Promise<number> {
    const { rowid } = this.#saved;
    const exists = (condition: string) =>
      `EXISTS (SELECT 1 FROM ${this.#table} AS live WHERE ${condition})`;
    const isTaken = rowid && exists(`live.${rowid} = saved.${rowid}`);
    return this.#count(`INSERT ${policy}
      INTO ${this.#table} (${listOf(fieldsOf({ ...this.#saved, columns }))})
      SELECT ${listOf(columns)} ${isTaken ? `, iif(${isTaken}, NULL, saved.${rowid})` : ''}
      FROM ${this.#copy} AS saved WHERE NOT ${exists(this.#isSameRow)}
      ${isTaken ? `ORDER BY ${isTaken}, saved.${rowid}` : ''}`);
  }

  async #without<T>(triggers: readonly SchemaObject[], work: () => Promise<T>): Promise<T> {
    for (const { name } of triggers) await this.#tx.run(`DROP TRIGGER ${quoteName(name)}`);
    const result = await work();
    for (const { sql } of triggers) await this.#tx.run(sql);
    return result;
  }

  async #count(sql: string): Promise<number> {
    return (await this.#tx.run(sql)).changes;
  }
}
