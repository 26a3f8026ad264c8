import { readdir, rm } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { encodeArchive, failureFrame } from '@bellwether/cluster/internal';
import { ZookeeperFileError, zxidOfText, zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { Refusal } from '../../common/refusal.ts';
import { requestedNodeId } from '../../common/server-id.ts';
import type { AdminCall, AdminCommand, JsonFields } from '../../node/admin/command.ts';
import type { NodeConfig } from '../../node/node-config.ts';
import type { BackupContent } from '../backup-format/backup-content.ts';
import { backupPath, saveBackup } from '../backup-format/backup-file.ts';
import { BACKUP_LIMITS } from '../backup-format/limits.ts';
import { readTreeTag } from '../backup-format/tree-tag.ts';
import type { ClusterBackups, TreeBackups } from '../backups/cluster-backups.ts';
import type { RestoreOptions } from '../backups/running-restore.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';

type Call = AdminCall<ZookeeperServer>;

const STREAM_HEADERS = { 'Content-Type': 'application/octet-stream', 'Cache-Control': 'no-store' };

/** In the data directory: the newest backup that was not streamed. */
const KEPT_DIRECTORY = 'backup';
const KEPT_FILE = /^(snapshot\.[\da-f]+|\.snapshot\..*\.tmp)$/;

/** `snapshot` and `restore`, as in ZooKeeper 3.9, with our own parameters. */
export function backupCommands(
  cluster: ClusterBackups | undefined,
): readonly AdminCommand<ZookeeperServer>[] {
  const common = { reachesRemoteGroups: true, streamsBody: true };
  return [
    {
      ...common,
      names: ['snapshot', 'snap'],
      access: 'snapshot',
      auditAs: (query) => ({
        name: query.has('check') && query.has('all') ? 'snapshotCheck' : 'snapshot',
      }),
      run: (call) => snapshot(call, cluster),
    },
    {
      ...common,
      names: ['restore', 'rest'],
      access: 'restore',
      auditAs: (query) => ({ name: query.has('check') ? 'restoreCheck' : 'restore' }),
      run: (call) => restore(call, backupsOf(call, cluster)).catch(throwFileErrorAsRefusal),
    },
  ];
}

function backupsOf(
  { replica, remoteGroup }: Call,
  cluster: ClusterBackups | undefined,
): TreeBackups {
  if (remoteGroup === undefined) return replica.service.backups;
  const backups = cluster?.throughPeers(remoteGroup);
  if (backups === undefined) throw new Refusal(404, `there is no group ${remoteGroup}`);
  return backups;
}

function throwFileErrorAsRefusal(error: Error): never {
  const isAboutFile = error instanceof ZookeeperFileError || error instanceof DataError;
  throw isAboutFile ? new Refusal(400, error.message) : error;
}

function snapshot(
  call: Call,
  cluster: ClusterBackups | undefined,
): Promise<JsonFields | undefined> {
  const { query, response, replica, remoteGroup, caller } = call;
  const isStreamed = (query.get('streaming') ?? 'true').toLowerCase() === 'true';
  if (!isStreamed && (query.has('all') || remoteGroup !== undefined)) {
    throw new Refusal(400, 'streaming=false is only for one group that lives on this node');
  }
  const isDefault = replica.settings.groupName === undefined && remoteGroup === undefined;
  if (query.has('all')) return snapshotAll(call, isDefault ? cluster : undefined);
  const leftOut = isDefault ? (cluster?.groups.size ?? 0) : 0;
  if (leftOut > 0) response.setHeader('groups_left_out', leftOut);
  return backupsOf(call, cluster).backUp(caller.identities, async (content) => {
    const zxid = zxidText(content.zxid);
    response.setHeader('last_zxid', zxid).setHeader('snapshot_size', content.bytes);
    if (isStreamed) await stream(content, response);
    const file = isStreamed ? undefined : await keep(content, replica.settings);
    const fields = { by: caller.address, zxid, bytes: content.bytes };
    replica.options.log.event('backupTaken', 'backup taken', fields);
    return file === undefined ? undefined : { file };
  });
}

/** A failure after the first byte closes the connection, unless the caller asked for it inline. */
async function snapshotAll(
  { query, response, replica, caller }: Call,
  cluster: ClusterBackups | undefined,
): Promise<JsonFields | undefined> {
  if (query.get('all') !== 'true') throw new Refusal(400, 'all can only be true');
  if (cluster === undefined) {
    throw new Refusal(400, 'all=true is for the commands of the default group');
  }
  const only = query.has('only') ? query.getAll('only') : undefined;
  const downGroups = query.get('partial') === 'true' ? 'omit' : 'fail';
  const image = await cluster.image(caller.identities, { only, downGroups });
  const { manifest } = image;
  if (query.has('check')) return { manifest };
  response.setTimeout(BACKUP_LIMITS.idleMsMax);
  response.writeHead(200, { ...STREAM_HEADERS, backup_groups: manifest.groups.length });
  let failure: Error | undefined;
  let bytes = 0;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of encodeArchive(image)) {
        bytes += chunk.length;
        yield chunk;
      }
    } catch (error) {
      failure = error as Error;
    }
  }
  await pipeline(chunks, response, { end: false });
  if (failure !== undefined) {
    if (query.get('errors') === 'inline') response.end(failureFrame(failure.message));
    throw failure;
  }
  response.end();
  const fields = { by: caller.address, groups: manifest.groups.length, bytes };
  replica.options.log.event('backupTaken', 'backup of all groups taken', fields);
  return undefined;
}

export async function stream(
  { bytes, chunks }: BackupContent,
  response: ServerResponse,
): Promise<void> {
  response.setTimeout(BACKUP_LIMITS.idleMsMax);
  response.writeHead(200, { ...STREAM_HEADERS, 'Content-Length': bytes });
  await pipeline(chunks, response);
}

/** Keeps only the newest file of each history, because more would fill the log's disk. */
async function keep(content: BackupContent, { dataDir, groupName }: NodeConfig): Promise<string> {
  const directory = join(
    dataDir,
    KEPT_DIRECTORY,
    groupName === undefined ? '' : `group-${groupName}`,
  );
  const { file } = await saveBackup(content, backupPath(`${directory}/`, content.zxid));
  const tag = await readTreeTag(file);
  for (const name of await readdir(directory)) {
    if (!KEPT_FILE.test(name) || name === basename(file)) continue;
    const path = join(directory, name);
    if (name.endsWith('.tmp') || (await readTreeTag(path)) === tag) await rm(path);
  }
  return file;
}

async function restore(
  { request, query, caller }: Call,
  backups: TreeBackups,
): Promise<JsonFields> {
  const wishes = { ...optionsIn(query), caller: caller.identities };
  if (query.has('check')) {
    await backups.checkRestore(wishes);
    return {};
  }
  const { backupZxid, zxid, sessionsEnded } = await backups.restore(bodyOf(request), wishes);
  return { last_zxid: backupZxid, restored_at_zxid: zxid, sessions_ended: sessionsEnded };
}

/** A reader that stops early leaves the connection open, so that the sender receives the error. */
async function* bodyOf(request: IncomingMessage): AsyncGenerator<Uint8Array> {
  const { socket } = request;
  socket.setTimeout(BACKUP_LIMITS.idleMsMax);
  yield* request.iterator({ destroyOnReturn: false });
  socket.setTimeout(0);
}

function optionsIn(query: URLSearchParams): Omit<RestoreOptions, 'caller'> {
  const aboveZxid = zxidOfText(query.get('above') ?? '0');
  if (aboveZxid === undefined) throw new Refusal(400, 'above must be a zxid, like 0x500000a1f');
  const ids = query.getAll('absent').flatMap((text) => text.split(','));
  if (!ids.every((id) => /^\d{1,10}$/.test(id))) {
    throw new Refusal(400, 'absent must be ids of nodes, like 2,3');
  }
  if ((query.get('check') ?? 'true') !== 'true') throw new Refusal(400, 'check can only be true');
  return { aboveZxid, absent: ids.map((id) => requestedNodeId(Number(id))) };
}
