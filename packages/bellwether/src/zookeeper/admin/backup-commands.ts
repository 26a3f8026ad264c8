import { readdir, rm } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { encodeArchive, failureFrame } from '@bellwether/cluster/internal';
import { ZookeeperFileError, zxidOfText, zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { Refusal } from '../../common/refusal.ts';
import { nodeIdOf } from '../../common/server-id.ts';
import { sendJson } from '../../node/http/respond.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import type { BackupContent } from '../backup-format/backup-content.ts';
import { backupPath, saveBackup } from '../backup-format/backup-file.ts';
import { BACKUP_LIMITS } from '../backup-format/limits.ts';
import type { Backups } from '../backups/backups.ts';
import type { ClusterBackups, TreeBackups } from '../backups/cluster-backups.ts';
import type { RestoreWishes } from '../backups/running-restore.ts';
import type { Inspection } from '../reports/inspection.ts';
import type { ServerConfig } from '../server-config.ts';
import { BACKUP_COMMANDS, type BackupCommandName } from './admin-commands.ts';
import { checkMayUse } from './backup-rights.ts';
import { type Caller, callerOf } from './caller.ts';

/** What the commands work with. */
export interface BackupParts {
  readonly inspection: Inspection;
  readonly backups: Backups;
  readonly log: Logger;
  readonly audit?: AuditLog | undefined;
}

/** For a group on other nodes, `inspection` is that of the default group. */
interface CommandParts extends Omit<BackupParts, 'backups'> {
  readonly backups: TreeBackups;
  readonly isElsewhere?: boolean;
  readonly groups?: { readonly backups: ClusterBackups } | undefined;
}

export interface Exchange {
  readonly request: IncomingMessage;
  readonly query: URLSearchParams;
  readonly response: ServerResponse;
}

const COMMANDS = {
  snapshot: { method: 'GET', run: snapshot },
  restore: { method: 'POST', run: restore },
} as const;

const STREAM_HEADERS = { 'Content-Type': 'application/octet-stream', 'Cache-Control': 'no-store' };

/** Below the data directory: the newest backup that was not streamed. */
const KEPT_DIRECTORY = 'backup';
const KEPT_FILE = /^(snapshot\.[\da-f]+|\.snapshot\..*\.tmp)$/;

/** `snapshot` or `restore` by any of its names, also below `groups/NAME/` for a group on other nodes. */
export function findBackupCommand(
  name: string,
  parts: CommandParts,
): { readonly command: BackupCommandName; readonly parts: CommandParts } | undefined {
  const [, group, last = name] = /^groups\/([^/]+)\/([^/]+)$/.exec(name) ?? [];
  const command = BACKUP_COMMANDS.get(last);
  if (command === undefined) return undefined;
  if (group === undefined) return { command, parts };
  const backups = parts.groups?.backups.throughPeers(group);
  const audit = parts.audit?.ofGroup(group);
  return backups && { command, parts: { ...parts, backups, audit, isElsewhere: true } };
}

/** Answers `snapshot` or `restore` as ZooKeeper 3.9 does. Never rejects. */
export async function runBackupCommand(
  command: BackupCommandName,
  exchange: Exchange,
  parts: CommandParts,
): Promise<void> {
  const { request, query, response } = exchange;
  const { method, run } = COMMANDS[command];
  const caller = callerOf(request, parts.inspection.settings);
  const isCheck = query.has('check') && (command === 'restore' || query.has('all'));
  const operation = isCheck ? `${command}Check` : command;
  try {
    response.setHeader('Allow', method);
    if (request.method !== method) throw new Refusal(405, `${command} is asked for with ${method}`);
    checkMayUse(command, request, parts.inspection);
    await run(exchange, caller, parts);
    parts.audit?.onAdminCommand(caller, operation, 'success');
  } catch (error) {
    const { message } = error as Error;
    parts.audit?.onAdminCommand(caller, operation, 'failure');
    parts.log.event('backupFailed', `${command} failed`, { by: caller.address, reason: message });
    if (!response.headersSent)
      sendJson(response, statusOf(command, error), { command, error: message });
    else if (!response.writableEnded) response.destroy();
  }
}

function statusOf(command: BackupCommandName, error: unknown): number {
  if (error instanceof Refusal) return error.httpStatus;
  const isAboutFile = error instanceof ZookeeperFileError || error instanceof DataError;
  return command === 'restore' && isAboutFile ? 400 : 500;
}

function snapshot(exchange: Exchange, caller: Caller, parts: CommandParts): Promise<void> {
  const { query, response } = exchange;
  const { address: by, identities } = caller;
  const isStreamed = (query.get('streaming') ?? 'true').toLowerCase() === 'true';
  if (!isStreamed && (query.has('all') || parts.isElsewhere === true)) {
    throw new Refusal(400, 'streaming=false is only for one group that lives on this node');
  }
  if (query.has('all')) return snapshotAll(exchange, caller, parts);
  const isDefault = parts.inspection.settings.groupName === undefined && parts.isElsewhere !== true;
  const leftOut = isDefault ? (parts.groups?.backups.groups.size ?? 0) : 0;
  if (leftOut > 0) response.setHeader('groups_left_out', leftOut);
  return parts.backups.backUp(identities, async (content) => {
    const zxid = zxidText(content.zxid);
    response.setHeader('last_zxid', zxid).setHeader('snapshot_size', content.bytes);
    if (isStreamed) {
      await stream(content, response);
    } else {
      const file = await keep(content, parts.inspection.settings);
      sendJson(response, 200, { command: 'snapshot', error: null, file });
    }
    parts.log.event('backupTaken', 'backup taken', { by, zxid, bytes: content.bytes });
  });
}

/** A failure after the first byte cuts the connection, unless the caller reads it from the stream. */
async function snapshotAll(
  { query, response }: Exchange,
  { address: by, identities }: Caller,
  { groups, inspection, isElsewhere, log }: CommandParts,
): Promise<void> {
  if (query.get('all') !== 'true') throw new Refusal(400, 'all can only be true');
  if (groups === undefined || isElsewhere === true || inspection.settings.groupName !== undefined) {
    throw new Refusal(400, 'all=true is for the commands of the default group');
  }
  const only = query.has('only') ? query.getAll('only') : undefined;
  const image = await groups.backups.image(identities, only);
  const { manifest } = image;
  if (query.has('check'))
    return sendJson(response, 200, { command: 'snapshot', error: null, manifest });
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
  log.event('backupTaken', 'backup of all groups taken', {
    by,
    groups: manifest.groups.length,
    bytes,
  });
}

export async function stream(
  { bytes, chunks }: BackupContent,
  response: ServerResponse,
): Promise<void> {
  response.setTimeout(BACKUP_LIMITS.idleMsMax);
  response.writeHead(200, { ...STREAM_HEADERS, 'Content-Length': bytes });
  await pipeline(chunks, response);
}

/** Only the newest stays: they would fill the disk of the log. */
async function keep(content: BackupContent, { dataDir, groupName }: ServerConfig): Promise<string> {
  const directory = join(
    dataDir,
    KEPT_DIRECTORY,
    groupName === undefined ? '' : `group-${groupName}`,
  );
  const { file } = await saveBackup(content, backupPath(`${directory}/`, content.zxid));
  for (const name of await readdir(directory)) {
    if (KEPT_FILE.test(name) && name !== basename(file)) await rm(join(directory, name));
  }
  return file;
}

async function restore(
  exchange: Exchange,
  caller: Caller,
  { backups }: CommandParts,
): Promise<void> {
  const { request, query, response } = exchange;
  const done = { command: 'restore', error: null };
  const wishes = { ...wishesIn(query), caller: caller.identities };
  if (query.has('check')) {
    await backups.checkRestore(wishes);
    return sendJson(response, 200, done);
  }
  const { backupZxid, zxid, sessionsEnded } = await backups.restore(bodyOf(request), wishes);
  const fields = { last_zxid: backupZxid, restored_at_zxid: zxid, sessions_ended: sessionsEnded };
  sendJson(response, 200, { ...done, ...fields });
}

/** Who stops reading it leaves the connection open, so that the sender hears why. */
async function* bodyOf(request: IncomingMessage): AsyncGenerator<Uint8Array> {
  const { socket } = request;
  socket.setTimeout(BACKUP_LIMITS.idleMsMax);
  yield* request.iterator({ destroyOnReturn: false });
  socket.setTimeout(0);
}

function wishesIn(query: URLSearchParams): Omit<RestoreWishes, 'caller'> {
  const aboveZxid = zxidOfText(query.get('above') ?? '0');
  if (aboveZxid === undefined) throw new Refusal(400, 'above must be a zxid, like 0x500000a1f');
  const ids = query.getAll('absent').flatMap((text) => text.split(','));
  if (!ids.every((id) => /^\d{1,9}$/.test(id))) {
    throw new Refusal(400, 'absent must be ids of nodes, like 2,3');
  }
  if ((query.get('check') ?? 'true') !== 'true') throw new Refusal(400, 'check can only be true');
  return { aboveZxid, absent: ids.map((id) => nodeIdOf(Number(id))) };
}
