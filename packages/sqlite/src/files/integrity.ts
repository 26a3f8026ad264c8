/* Finds damage, as opposed to what statements can cause, and all replicas would therefore have. */
import { StateDamaged } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { quoteName } from '../sql/values.ts';
import type { ThreadConnection } from './sql-thread.ts';
import { schemaOf, type SchemaEntry } from './stored-schema.ts';

/** Checks the pages and records. @throws StateDamaged */
export async function checkStructure(connection: ThreadConnection): Promise<void> {
  const schema = await schemaOf(connection);
  let findings = await findingsOf(connection, 'quick_check');
  if (findings === undefined) {
    findings = [];
    for (const table of ['sqlite_schema', ...new Set(schema.map((it) => it.table))]) {
      findings.push(...((await findingsOf(connection, `quick_check(${quoteName(table)})`)) ?? []));
    }
  }
  const damage = findings.find((finding) => !isOfProgram(finding, schema));
  if (damage !== undefined) throw new StateDamaged(`quick_check reports: ${damage}`);
}

/** Yields the tables whose indexes do not match their rows. */
export async function* wrongIndexesOf(
  connection: ThreadConnection,
): AsyncGenerator<{ table: string; finding: string }> {
  const indexes = (await schemaOf(connection)).filter(({ type }) => type === 'index');
  for (const table of new Set(indexes.map((it) => it.table))) {
    const [finding] = (await findingsOf(connection, `integrity_check(${quoteName(table)})`)) ?? [];
    if (finding !== undefined) yield { table, finding };
  }
}

/** Undefined if the check needs a function, collation or tokenizer that is missing. */
async function findingsOf(connection: ThreadConnection, pragma: string) {
  // CHECK constraints may depend on the time of the write.
  await connection.exec('PRAGMA ignore_check_constraints = ON');
  try {
    const rows = await connection.query<[string]>(`PRAGMA ${pragma}`);
    return rows.map(([text]) => text.replaceAll('\n', ' ')).filter((text) => text !== 'ok');
  } catch (error) {
    if (isSqlError(error)) return undefined;
    throw error;
  }
}

/** The program maintains a full-text index that has no content of its own, perhaps wrongly. */
function isOfProgram(finding: string, schema: readonly SchemaEntry[]): boolean {
  const isSubject = ({ type, name, sql }: SchemaEntry): boolean =>
    type === 'virtual table' && /\bcontent\s*=/i.test(sql) && finding.includes(name);
  return (
    finding.startsWith('unable to validate') ||
    (/\bfts\d\b/i.test(finding) && schema.some(isSubject))
  );
}
