import { resolve } from 'node:path';
import { unfinishedDirectory } from '@bellwether/cluster/internal';
import { EXIT_DONE } from '../../common/exit-codes.ts';
import { ProgressLine } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import {
  importEnsemble,
  type ImportOptions,
  type ImportReport,
} from '../../tools/migrate/import.ts';
import { withStreamsRead } from '../../tools/migrate/input-file.ts';
import { findSources } from '../../tools/migrate/sources.ts';
import { withFileErrors, removingOnSignal } from '../file-work.ts';

export interface ImportCommandOptions extends Pick<ImportOptions, 'sessions' | 'clusterId'> {
  readonly to?: string;
  readonly check: boolean;
  readonly skipDamaged: boolean;
  readonly json: boolean;
}

const number = (value: number): string => value.toLocaleString('en-US');

/** @throws UserError; nothing has been written then */
export async function runImport(
  paths: readonly string[],
  options: ImportCommandOptions,
): Promise<number> {
  const { check, skipDamaged, sessions, clusterId, json } = options;
  if (options.to === undefined && !check) {
    throw new UserError('missing destination: add --to DIR, or --check', 2);
  }
  const to = check || options.to === undefined ? undefined : resolve(options.to);
  const progress = new ProgressLine();
  const damage = skipDamaged ? 'skip' : 'refuse';
  const asked = { progress, to, clusterId, damage, sessions, nowMs: Date.now() } as const;
  const work = async (): Promise<ImportReport> =>
    importEnsemble(findSources(await withStreamsRead(paths)), asked);
  const report = await withFileErrors(() =>
    to === undefined ? work() : removingOnSignal(unfinishedDirectory(to), work),
  ).finally(() => progress.end());
  const text = json
    ? JSON.stringify({ ...report, to: to ?? null }, undefined, 2)
    : textOf(report, to, sessions);
  process.stdout.write(`${text}\n`);
  return EXIT_DONE;
}

const DIGESTS = {
  matches: 'matches: the tree is exactly what the server had',
  differs: 'DIFFERS from the digest of the server',
  unknown: 'unknown: ZooKeeper writes it only since 3.6',
} as const;

function textOf(
  report: ImportReport,
  to: string | undefined,
  asked: ImportOptions['sessions'],
): string {
  const { sessions, sessionsDropped, ephemeralsDeleted: gone, digest, stateDigest } = report;
  const why = asked === 'drop' ? '' : ', as no log has a recent write (--sessions keep keeps them)';
  const dropped = sessionsDropped === 0 ? '' : `; ${number(sessionsDropped)} dropped${why}`;
  const rows = [
    ['from', report.source],
    ['znodes', number(report.znodes)],
    ['sessions', `${number(sessions)}${dropped}`],
    ...(gone === 0 ? [] : [['deleted', `${number(gone)} ephemerals of ended sessions`]]),
    ['last zxid', `${report.lastZxid}; the cluster continues from ${report.nextZxid}`],
    ['digest', DIGESTS[digest]],
    ['state', `${stateDigest}, the same wherever this is imported`],
    ...report.notes.map((note) => ['note', note]),
  ];
  const end =
    to === undefined
      ? 'Nothing was changed. To import, replace --check with --to DIR.'
      : `${to} is ready. Give a copy to every initial member, or start one node with it and let the others join.`;
  return [...textTable(rows), '', end].join('\n');
}
