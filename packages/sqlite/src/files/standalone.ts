import { StateDamaged } from '@bellwether/cluster';
import { readDatabase } from '../sql/connection.ts';
import { checkFormat } from '../sql/format.ts';
import { runLongJob } from './sql-thread.ts';

/** The migration history stays. CHECK constraints may depend on the time of the write. */
const DETACH = `
  DROP TABLE IF EXISTS _bellwether_meta;
  DROP TABLE IF EXISTS _bellwether_import;
  PRAGMA ignore_check_constraints = ON`;

/**
 * Turns a private copy of a database into one self-contained file that belongs to no cluster, and
 * verifies its structure.
 *
 * @throws StateDamaged; ClusterError newerFormat; SqlError if the schema needs something that this SQLite lacks
 */
export async function makeStandalone(file: string): Promise<void> {
  await runLongJob({ file, script: 'PRAGMA journal_mode = DELETE' });
  readDatabase(file, checkFormat);
  const [finding] = await runLongJob({ file, script: DETACH, query: 'PRAGMA quick_check(1)' });
  if (finding !== 'ok') {
    throw new StateDamaged(`quick_check reports: ${String(finding).replaceAll('\n', ' ')}`);
  }
}
