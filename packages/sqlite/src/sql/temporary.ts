/** TEMP objects. They end with their command, because a restart or a snapshot would lose them. */
import type { Connection } from './connection.ts';
import { fold } from './tokens.ts';
import { quoteName, quoteText } from './values.ts';

/** Selects users' objects in temp.sqlite_schema. */
export const IS_OF_USER = "name NOT GLOB '_bellwether_*' AND name NOT GLOB 'sqlite_*'";

const ACTIONS_PREFIX = '_bellwether_on_delete_';

/** Selects the triggers of `addDeleteActions`. */
export const IS_ACTION = `name GLOB '${ACTIONS_PREFIX}*'`;

export const hasDeleteActions = (connection: Connection): boolean =>
  connection.query(`SELECT 1 FROM temp.sqlite_schema WHERE ${IS_ACTION} LIMIT 1`).length > 0;

/** @returns false if there were none */
export function dropTemporary(
  connection: Connection,
  which = `${IS_OF_USER} OR ${IS_ACTION}`,
): boolean {
  const sql = `SELECT type, name FROM temp.sqlite_schema WHERE ${which}`;
  const objects = connection.query(sql) as [string, string][];
  for (const [type, name] of objects)
    connection.exec(`DROP ${type} IF EXISTS temp.${quoteName(name)}`);
  return objects.length > 0;
}

/** The reason for refusing what `addDeleteActions` cannot do. */
export const actionMissing = (table: string): string =>
  `a foreign key of ${table} cannot perform its action in a write that has ` +
  'PRAGMA foreign_keys = OFF: move this statement to another script or migration';

/**
 * Performs ON DELETE CASCADE and SET NULL while foreign keys are off, and fails an update that needs
 * an action. Performing that would take an AFTER trigger, whose order among the guards varies.
 */
export function addDeleteActions(
  connection: Connection,
  tables: ReadonlyMap<string, { readonly name: string; readonly type: string }>,
): void {
  const bodies = new Map<string, string>();
  for (const { name, type } of tables.values()) {
    if (type !== 'table') continue;
    const child = quoteName(name);
    for (const key of foreignKeysOf(connection, name)) {
      const [parent, onDelete, onUpdate, refers, nulls, hasChanged] = key;
      const table = tables.get(fold(parent));
      if (table?.type !== 'table') continue;
      const add = (when: string, action: string): void => {
        const event = `${when} ON ${quoteName(table.name)}`;
        bodies.set(event, `${bodies.get(event) ?? ''}${action};`);
      };
      const fail = `SELECT RAISE(ABORT, ${quoteText(actionMissing(name))}) FROM ${child}`;
      const action = {
        CASCADE: `DELETE FROM ${child}`,
        'SET NULL': `UPDATE ${child} SET ${nulls}`,
        'SET DEFAULT': fail,
      }[onDelete];
      if (action !== undefined) add('AFTER DELETE', `${action} WHERE ${refers}`);
      if (/CASCADE|SET/.test(onUpdate))
        add('BEFORE UPDATE', `${fail} WHERE (${hasChanged}) AND ${refers}`);
    }
  }
  for (const [event, body] of bodies) {
    connection.exec(
      `CREATE TEMP TRIGGER ${quoteName(ACTIONS_PREFIX + event)} ${event} BEGIN ${body} END`,
    );
  }
}

/** A query for a row of `child` that a delete from `parent` has left behind. */
export const findOrphan = (child: string, parent: string): string => `
  SELECT 1 FROM pragma_foreign_key_list(${quoteText(child)}) k
  CROSS JOIN pragma_foreign_key_check(${quoteText(child)}) ON fkid = k.id
  WHERE k."table" = ${quoteText(parent)} COLLATE NOCASE AND on_delete GLOB '[CS]*' LIMIT 1`;

function foreignKeysOf(connection: Connection, table: string) {
  return connection.query(`
    SELECT k."table", on_delete, on_update,
      group_concat(format('old."%w" = "%w"', c.name, "from"), ' AND '),
      group_concat(format('"%w" = NULL', "from")),
      group_concat(format('old."%w" IS NOT new."%w"', c.name, c.name), ' OR ')
    FROM pragma_foreign_key_list(${quoteText(table)}) k JOIN pragma_table_info(k."table") c
      ON coalesce(c.name = "to" COLLATE NOCASE, c.pk = seq + 1)
    GROUP BY id ORDER BY id`) as [string, string, string, string, string, string][];
}
