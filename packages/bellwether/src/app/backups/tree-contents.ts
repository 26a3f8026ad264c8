/* What the backup schedule asks about an application's tree, and about a backup of only that. */
import type { BackupSource } from '@bellwether/cluster/internal';
import type { Coordinator } from '@bellwether/coordination';
import { APPS_PATH, decodeRecord, encodeName } from '../../objects/app-znodes.ts';
import { ITEM_FOLDERS } from '../../objects/queues/layout.ts';

/** Replicas fill these folders merely by running. */
const BOOKKEEPING = new Set([
  'candidates',
  'clocks',
  'crons',
  'locks',
  'map-guards',
  'members',
  'node-cron',
  'rate-limits',
  'semaphores',
  'singletons',
]);

const SUPER_USER = [{ scheme: 'super', id: '' }];

const rootOf = (name: string): string => `${APPS_PATH}/${encodeName(name)}`;

/** Any znode that is unknown counts as data. */
export function contentsOfTree(coordinator: Coordinator, name: string): BackupSource['contents'] {
  const root = rootOf(name);
  const znodeAt = (path: string) => {
    const znode = coordinator.getChildren(path, SUPER_USER, undefined);
    return typeof znode === 'number' ? undefined : znode;
  };
  const mark = Buffer.from(znodeAt(`${root}/members`)?.data ?? []);
  if (decodeRecord<{ isRolledBack: true }>(mark)?.isRolledBack) return 'restored';
  const below = (path: string): string[] => znodeAt(path)?.childNames() ?? [];
  const isFilled = (path: string): boolean => (znodeAt(path)?.numChildren ?? 0) > 0;
  const hasItems = (queue: string): boolean =>
    ITEM_FOLDERS.some((it) => isFilled(`${queue}/${it}`));
  const hasData = (folder: string): boolean => {
    const path = `${root}/${folder}`;
    if (folder === 'maps') return below(path).some((it) => isFilled(`${path}/${it}`));
    if (folder === 'queues') return below(path).some((it) => hasItems(`${path}/${it}`));
    return !BOOKKEEPING.has(folder);
  };
  const hasOthers =
    below('/').some((it) => it !== 'zookeeper' && `/${it}` !== APPS_PATH) ||
    below(APPS_PATH).length > 1;
  return hasOthers || below(root).some(hasData) ? 'written' : 'empty';
}

/** Such a file names no cluster. @throws ZookeeperFileError; system errors */
export async function isTreeBackupOf(
  name: string,
  file: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<boolean> {
  const { BackupReader } = await import('../../zookeeper/backup-format/backup-reader.ts');
  const root = rootOf(name);
  let isFound = false;
  const reader = new BackupReader(file, ({ path }) => (isFound ||= path === root));
  for await (const chunk of chunks) {
    reader.feed(chunk);
    if (isFound) return true;
  }
  return false;
}

/** Passes the bytes of a tree's backup on. @throws ZookeeperFileError if they are not valid */
export async function* verifiedTree(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { BackupReader } = await import('../../zookeeper/backup-format/backup-reader.ts');
  const reader = new BackupReader('the backup');
  for await (const chunk of chunks) {
    reader.feed(chunk);
    yield chunk;
  }
  reader.end();
}
