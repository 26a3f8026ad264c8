import { EXIT_DONE } from '../../common/exit-codes.ts';
import { textTable } from '../../common/text/text-table.ts';
import type { ContenderRow } from '../../zookeeper/recipes/contenders.ts';
import type { LockRow, LocksReport } from '../../zookeeper/recipes/locks.ts';
import { jsonForTerminal, nameForTerminal } from '../keys/text.ts';
import { ageText, readPages, type RecipeOptions, whereText } from './pages.ts';

const KINDS: Readonly<Record<LockRow['kind'], string>> = {
  lock: 'lock',
  election: 'election',
  readWriteLock: 'read-write lock',
  semaphore: 'semaphore',
};

const OBJECTS = { lock: 'lock', semaphore: 'semaphore', singleton: 'singleton', cron: 'cron job' };

/** @throws UserError */
export async function showLocks(path: string, options: RecipeOptions): Promise<number> {
  const { pages, ...report } = await readPages<LocksReport>('locks', path, options);
  const locks = pages.flatMap((page) => page.locks);
  const text = options.json
    ? jsonForTerminal({ ...report, locks }, 2)
    : locks.map((lock) => textOf(lock, report.atMs)).join('\n\n');
  process.stdout.write(`${text || `No lock is held${whereText(path)}.`}\n`);
  return EXIT_DONE;
}

function textOf(lock: LockRow, nowMs: number): string {
  const { path, kind, holders, waiters, unlisted, object } = lock;
  const cells = (role: string, row: ContenderRow, since: string): readonly string[] => [
    kind === 'readWriteLock' ? `${role} (${row.mode})` : role,
    nameForTerminal(row.owner ?? '-'),
    since,
    row.session?.name ?? '-',
    // A replica's own client has no port.
    row.session?.address?.endsWith(':0') === false ? row.session.address : '-',
  ];
  const asked = ({ requestedMs }: ContenderRow): string =>
    requestedMs === null ? '-' : ageText(requestedMs, nowMs);
  const held = (row: ContenderRow): string => {
    if (row.heldSinceMs !== null) return ageText(row.heldSinceMs, nowMs);
    return row.requestedMs === null ? '-' : `requested ${asked(row)}`;
  };
  const rows = textTable([
    ['ROLE', 'OWNER', 'SINCE', 'SESSION', 'ADDRESS'],
    ...holders.map((row) => cells(kind === 'election' ? 'leader' : 'holder', row, held(row))),
    ...waiters.map((row, at) => cells(`waiter ${at + 1}`, row, asked(row))),
  ]);
  const lines = [...rows, ...(unlisted > 0 ? [`and ${unlisted} more`] : [])];
  const title = object ? `${OBJECTS[object.kind]} "${object.name}"` : KINDS[kind];
  return [nameForTerminal(`${path} (${title})`), ...lines].join('\n  ');
}
