/** TEMP objects. They end with their command, because a restart or a snapshot would lose them. */
import type { Connection } from './connection.ts';
import { fold } from './tokens.ts';
import { quoteName, quoteText } from './values.ts';

/** Selects users' objects in temp.sqlite_schema. */
export const IS_OF_USER = "name NOT GLOB '_bellwether_*' AND name NOT GLOB 'sqlite_*'";

const ACTIONS_PREFIX = '_bellwether_on_delete_';

/** Selects the triggers of `addDeleteActions`. */
export const IS_ACTION = `name GLOB '${ACTIONS_PREFIX}*'`;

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

/**
 * Performs ON DELETE CASCADE and SET NULL while foreign keys are off. The check before the commit
 * finds what this leaves, such as the deeper levels of a table that refers to itself.
 */
export function addDeleteActions(
  connection: Connection,
  tables: ReadonlyMap<string, { readonly name: string; readonly type: string }>,
): void {
  const actions = new Map<string, string>();
  for (const { name, type } of tables.values()) {
    if (type !== 'table') continue;
    for (const [parent, action, condition, nulls] of foreignKeysOf(connection, name)) {
      const table = tables.get(fold(parent));
      if (table?.type !== 'table') continue;
      const child = quoteName(name);
      const verb = action === 'CASCADE' ? `DELETE FROM ${child}` : `UPDATE ${child} SET ${nulls}`;
      actions.set(table.name, `${actions.get(table.name) ?? ''}${verb} WHERE ${condition};`);
    }
  }
  for (const [parent, body] of actions) {
    connection.exec(`CREATE TEMP TRIGGER ${quoteName(ACTIONS_PREFIX + parent)}
      AFTER DELETE ON ${quoteName(parent)} BEGIN ${body} END`);
  }
}

function foreignKeysOf(connection: Connection, table: string) {
  return connection.query(`
    SELECT k."table", on_delete,
      group_concat(format('old."%w" = "%w"', c.name, "from"), ' AND '),
      group_concat(format('"%w" = NULL', "from"))
    FROM pragma_foreign_key_list(${quoteText(table)}) k JOIN pragma_table_info(k."table") c
      ON coalesce(c.name = "to" COLLATE NOCASE, c.pk = seq + 1)
    WHERE on_delete IN ('CASCADE', 'SET NULL') GROUP BY id ORDER BY id`) as [
    string,
    string,
    string,
    string,
  ][];
}
