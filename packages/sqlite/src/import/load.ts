/*
 * Runs a file of SQL of any size on an application's database, from a script. Writes stop, the
 * script runs the file on a backup, and the result replaces the database as an import does.
 */
import { join } from 'node:path';
import { sleep } from '@bellwether/basics';
import { ClusterError, CommandRejected } from '@bellwether/cluster';
import { type CallLink, OWN_CALLS } from '@bellwether/cluster/internal';
import { receiveBackup } from '../backup.ts';
import { UPKEEP_LIMITS } from '../files/limits.ts';
import { withThread, type ThreadConnection } from '../files/sql-thread.ts';
import type { Reply, Request } from '../remote/messages.ts';
import { loadDriver } from '../sql/driver.ts';
import { Attempt, type ProposeStep } from './attempt.ts';
import type { Reporting } from './progress.ts';
import { prepareCopy } from './preparation.ts';

export interface LoadOptions extends Reporting {
  /** A private directory for the new database. */
  readonly scratch: string;
  /** For each step but the last, in which the replicas write the whole file. */
  readonly timeoutMs: number;
}

const RETRY_MS = 500;
const OTHER_LOAD = 'another load is running, and this one changed nothing: repeat it afterwards';

const NOT_CONFIRMED =
  'the load was not confirmed, because a replica was lost or gave it up. It took effect ' +
  'completely or not at all, so check the tables before you repeat it';

/** @throws ClusterError; SqlError DRIVER_MISSING; as `prepareCopy` */
export async function loadFile(link: CallLink, file: string, options: LoadOptions): Promise<void> {
  loadDriver();
  const copy = join(options.scratch, 'database.sqlite');
  const proposeOnce: ProposeStep = async (step, call) => {
    const timeoutMs = step.step === 'finish' ? Infinity : options.timeoutMs;
    const request: Request = { type: 'load', step };
    return ((await link.call('write', request, { ...call, timeoutMs })) as Reply).value;
  };
  // An earlier load whose command was killed is about to be cancelled.
  const propose: ProposeStep = async (step, call) => {
    for (let waitedMs = 0; ; waitedMs += RETRY_MS) {
      const attempt = await proposeOnce(step, call);
      if (attempt !== undefined || step.step !== 'load') return attempt;
      if (waitedMs === 0) options.log('waiting for another load to end', 'info');
      if (waitedMs > 2 * UPKEEP_LIMITS.loadSilenceMsMax) throw new CommandRejected(OTHER_LOAD);
      await sleep(RETRY_MS);
    }
  };
  const write = async (): Promise<void> => {
    await receiveBackup(link, copy, { signal: options.signal });
    await withThread(copy, 'write', dropEmptyHistory);
    await prepareCopy(copy, { files: OWN_CALLS, file, isDump: true }, options);
  };
  const begin = { kind: 'import', step: 'load' } as const;
  if (await new Attempt(propose, options).run(begin, copy, write)) return;
  throw new ClusterError('OUTCOME_UNKNOWN', NOT_CONFIRMED, { indeterminate: true });
}

/** The dump of a backup creates this table. */
async function dropEmptyHistory(connection: ThreadConnection): Promise<void> {
  const applied = await connection.query('SELECT 1 FROM _bellwether_migrations LIMIT 1');
  if (applied.length === 0) await connection.exec('DROP TABLE _bellwether_migrations');
}
