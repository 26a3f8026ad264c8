import { ClusterError, isClusterError } from '@bellwether/cluster';
import {
  type BackupSource,
  checkKind,
  chunksOf,
  databaseFactsOf,
  encodeArchive,
  type Facts,
  type FileCalls,
  GroupBackups,
  type Image,
  isArchive,
  isRegular,
  openArchive,
  readManifest,
  saveRunning,
  unpackedFile,
  withMount,
  writeOutput,
} from '@bellwether/cluster/internal';
import { ZookeeperFileError } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { shellWord } from '../../common/printed-commands.ts';
import { Refusal } from '../../common/refusal.ts';
import { MessageKind } from '../../node/peer-messages.ts';
import type { Replica } from '../../node/replica.ts';
import type { BackupContent } from '../../zookeeper/backup-format/backup-content.ts';
import { readTreeTag, tagOfReplica } from '../../zookeeper/backup-format/tree-tag.ts';
import type { Requester } from '../../zookeeper/backups/backups.ts';
import { INDETERMINATE } from '../../zookeeper/backups/running-restore.ts';
import type { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import type { BackupFiles, TreeRestore } from '../backend.ts';
import { contentsOfTree, isTreeBackupOf, verifiedTree } from '../backups/tree-contents.ts';
import type { AppGroup } from '../groups/app-groups.ts';
import { zxidByClock } from './first-state.ts';
import type { ServerParts } from './server-parts.ts';

/** Backs up an embedded server in the formats of `bellwether backup`, and restores its tree. */
export function backupFilesOf(
  parts: ServerParts,
  hasJoined: () => boolean,
): BackupFiles & BackupSource {
  const {
    node,
    settings: { dataDir, name },
  } = parts;
  const { defaultGroup, consensus } = node;
  const catalogue = defaultGroup.catalogue.state;
  const groups = new GroupBackups({ consensus, catalogue }, (it) => node.groups.keeper.find(it));
  defaultGroup.messages.on(MessageKind.backupStream, (from, bytes) => {
    groups.onMessage(from, bytes);
  });
  const take = <T>(
    by: Requester,
    use: (backup: BackupContent | Image) => Promise<T>,
  ): Promise<T> => {
    const withGroups = async (tree: BackupContent): Promise<T> => {
      if (catalogue.groups.size === 0) return use(tree);
      const useImage = () => imageOf(defaultGroup, tree, groups).then(use);
      return parts.groups?.duringBackup(useImage) ?? useImage();
    };
    return defaultGroup.service.backups.backUp([], withGroups, by);
  };
  let wasSavedWithoutGroups = false;
  return {
    get contents() {
      const ofTree = contentsOfTree(defaultGroup.service.coordinator, name);
      return ofTree === 'empty' && !groups.areBlank ? 'written' : ofTree;
    },
    recognizes: (file, chunks) => isTreeBackupOf(name, file, chunks),
    remedyFor: ({ file, hasManifest }) =>
      `stop all replicas, run "bellwether restore ${shellWord(file)} --to DIR` +
      `${hasManifest ? '' : ` --cluster-id ${name}.restored`}", and give each a copy of DIR as its dataDir`,
    // An application's first backup may precede its first database.
    isOutdated: () =>
      wasSavedWithoutGroups && parts.groups?.all.some(({ state }) => state === 'open') === true,
    // The first replica serves before it has joined, and so before it can open any group.
    isPremature: () => !hasJoined() || parts.groups?.all.some(awaitsData) === true,
    save: (write) => {
      wasSavedWithoutGroups = catalogue.groups.size === 0 && !parts.groups?.all.length;
      return take('schedule', (it) => write('parts' in it ? it : verifiedTree(it.chunks)));
    },
    write: (file) =>
      withMount(file, undefined, (files) =>
        take('user', async (backup) => {
          if ('parts' in backup) await saveRunning(backup, file, { dataDir: dataDir!, files });
          else await writeOutput(file, backup.chunks, { readTag: readTreeTag, dataDir, files });
        }),
      ).catch((cause: unknown) => fail(`cannot back up to ${file}`, cause)),
    read: (use) =>
      take('user', async (backup) => {
        if (!('parts' in backup)) return use(backup.chunks);
        const chunks = encodeArchive(backup);
        try {
          return await use(chunks);
        } finally {
          // A reader that gives up must not leave a database pinned.
          await chunks.return(undefined);
        }
      }).catch((cause: unknown) => fail('cannot take a backup', cause)),
    restore: (file, options) =>
      withMount(file, undefined, (files) => restore(defaultGroup, files, file, options)).catch(
        (cause: unknown) => fail(`cannot restore ${file}`, cause),
      ),
  };
}

/** A folder is open before it has been adopted. */
const awaitsData = ({ state, stateMachine }: AppGroup): boolean =>
  state === 'opening' ||
  (state === 'open' && databaseFactsOf(stateMachine)?.isImporting() === true);

function imageOf(replica: Replica, tree: BackupContent, groups: GroupBackups): Promise<Image> {
  const { consensus, settings, wallMs } = replica.options;
  const { members, timeMs = wallMs() } = consensus.status;
  const manifest = {
    kind: 'app',
    clusterId: settings.clusterId,
    createdMs: Math.round(wallMs()),
    members: members?.members.map(({ id }) => id) ?? [],
    history: tagOfReplica(replica),
  } as const;
  const { zxid: index, ...content } = tree;
  const { term } = replica.leadership;
  return groups.image(manifest, { group: null, index, term, timeMs, ...content });
}

async function restore(
  { service: { backups }, catalogue }: Replica<ZookeeperServer>,
  files: FileCalls,
  file: string,
  { adapt, keepGroups }: TreeRestore,
): Promise<void> {
  // A pipe can be read only once.
  const isFile = isRegular((await files.call('stat', file))[0] as Facts);
  const hasGroups = isFile && (await isArchive(file, files));
  if (hasGroups) checkKind(file, (await readManifest(file, files)).kind, 'app');
  // This is first read when the catalogue is up to date.
  async function* tree(): AsyncGenerator<Uint8Array> {
    if (!keepGroups && hasGroups) throw partialRestore(file, 'it holds');
    if (!keepGroups && catalogue.state.groups.size > 0) {
      throw partialRestore(file, 'the application has');
    }
    if (!hasGroups) return yield* isFile ? unpackedFile(file, files) : chunksOf(files, file);
    for await (const { chunks } of (await openArchive(file, files)).parts) return yield* chunks;
  }
  const wishes = { caller: [], aboveZxid: 0, absent: [], zxidAfter: zxidByClock, adapt };
  await backups.restore(tree(), wishes);
}

function partialRestore(file: string, subject: string): ClusterError {
  return new ClusterError(
    'BACKUP_FAILED',
    `cannot restore ${file}: ${subject} databases or groups, which running replicas cannot ` +
      'restore. Stop the replicas and use "bellwether restore FILE --to DIR", or pass ' +
      '{ keepGroups: true } to restore everything else',
  );
}

function fail(what: string, cause: unknown): never {
  if (isClusterError(cause)) throw cause;
  const status = cause instanceof Refusal ? cause.httpStatus : undefined;
  const isBad = cause instanceof ZookeeperFileError || cause instanceof DataError || status === 400;
  const message = `${what}: ${(cause as Error).message}`;
  const details = { cause, indeterminate: status === INDETERMINATE };
  throw new ClusterError(isBad ? 'BAD_BACKUP' : 'BACKUP_FAILED', message, details);
}
