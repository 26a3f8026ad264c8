/*
 * Makes a private file fit for the replicas, and reports what will fail in it. Only what could make
 * them diverge is refused. The rest may be corrected by a migration, or may never be used, and a
 * backup of a database that has it must restore.
 */
import { StateDamaged } from '@bellwether/cluster';
import { whileFlushing } from '../files/flushing.ts';
import { wrongIndexesOf } from '../files/integrity.ts';
import { withThread, type ThreadConnection } from '../files/sql-thread.ts';
import { detach } from '../files/standalone.ts';
import { schemaOf, sqlErrorOf } from '../files/stored-schema.ts';
import { vacuumPrivate } from '../files/vacuum.ts';
import { quoteName } from '../sql/values.ts';
import { correctDoubleQuotes } from './double-quotes.ts';
import { loadDump, type SqlSource } from './dump-loader.ts';
import type { Reporting } from './progress.ts';
import { rowFindings } from './row-findings.ts';
import { type Finding, schemaFindings } from './schema-findings.ts';
import { UPKEEP_LIMITS } from '../files/limits.ts';

const FINDING_CHARACTERS_MAX = 1000;

/**
 * @param dump a file of SQL to run on the copy first
 * @throws Error with all findings; as `loadDump` and `detach`
 */
export function prepareCopy(copy: string, dump: SqlSource | undefined, reporting: Reporting) {
  const prepare = async (connection: ThreadConnection): Promise<void> => {
    if (dump !== undefined) {
      await whileFlushing([copy], () => loadDump(connection, dump, reporting));
      await connection.open(copy, 'write');
    }
    reporting.log('verifying it', 'info');
    await detach(connection, copy);
    await correctDoubleQuotes(connection);
    report(await findingsOf(connection), reporting);
    const [free, all] = await Promise.all(
      ['freelist_count', 'page_count'].map((it) => connection.query<[number]>(`PRAGMA ${it}`)),
    );
    // A rewrite may need twice the data besides the file, and an import has three times the file.
    if (10 * free![0]![0] > all![0]![0]) await sqlErrorOf(vacuumPrivate(connection, copy));
  };
  return withThread(copy, 'write', prepare, reporting.signal);
}

async function findingsOf(connection: ThreadConnection): Promise<Finding[]> {
  const findings: Finding[] = [];
  for await (const { table, finding } of wrongIndexesOf(connection)) {
    const failure = await sqlErrorOf(connection.exec(`REINDEX main.${quoteName(table)}`));
    if (failure !== undefined) throw new StateDamaged(`integrity_check reports: ${finding}`);
    const fault = `had a damaged index (${finding}), which was rebuilt: check the table's rows`;
    findings.push({ text: `table ${quoteName(table)} ${fault}` });
  }
  const schema = await schemaOf(connection);
  for (const { type, name } of schema) {
    if (type === 'table') findings.push(...(await rowFindings(connection, name)));
  }
  return [...(await schemaFindings(connection, schema)), ...findings];
}

function report(findings: readonly Finding[], { log }: Reporting): void {
  const fatal = findings.filter(({ isFatal }) => isFatal);
  const others = linesOf(findings.filter(({ isFatal }) => !isFatal));
  if (fatal.length === 0) return others.forEach((line) => log(line, 'warn'));
  const list = (lines: string[]): string => lines.map((line) => `\n- ${line}`).join('');
  const rest = others.length === 0 ? '' : `\nThese do not prevent the import:${list(others)}`;
  throw new Error(`correct the following in the source${list(linesOf(fatal))}${rest}`);
}

function linesOf(findings: readonly Finding[]): string[] {
  const lines = findings
    .slice(0, UPKEEP_LIMITS.findingsMax)
    .map(({ text }) => text.slice(0, FINDING_CHARACTERS_MAX).replace(/\p{Cc}/gu, '?'));
  const rest = findings.length - lines.length;
  return rest > 0 ? [...lines, `and ${rest} more findings`] : lines;
}
