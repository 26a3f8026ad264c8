import { type Coordinator, freeze, isValidPath } from '@bellwether/coordination';
import { LogHistory, RealFileSystem } from '@bellwether/storage';
import { zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { Refusal } from '../../common/refusal.ts';
import { sendJson } from '../../node/http/respond.ts';
import { backupOf } from '../backup-format/backup-content.ts';
import { lackOf, ownRoom, type TreeSize } from '../backups/room.ts';
import { checkMayReadAll } from '../backups/tree-rights.ts';
import { type ChangeQuery, searchHistory } from '../history/changes.ts';
import { POINT_IN_TIME_LIMITS } from '../history/limits.ts';
import { CHANGE_KINDS, parsePoint, type PointInTime, pointText } from '../history/point-in-time.ts';
import { TreeHistory } from '../history/tree-history.ts';
import { type BackupParts, type Exchange, stream } from './backup-commands.ts';
import { checkMayUse } from './backup-rights.ts';
import { type Caller, callerOf } from './caller.ts';

const COMMANDS = { history: search, snapshot_at: snapshotAt } as const;
type HistoryCommandName = keyof typeof COMMANDS;

export const isHistoryCommand = (name: string): name is HistoryCommandName =>
  Object.hasOwn(COMMANDS, name);

/** Answers `history` or `snapshot_at`, to callers who may take a backup. Never rejects. */
export async function runHistoryCommand(
  command: HistoryCommandName,
  exchange: Exchange,
  parts: BackupParts,
): Promise<void> {
  const { request, response } = exchange;
  const caller = callerOf(request, parts.inspection.settings);
  try {
    response.setHeader('Allow', 'GET');
    if (request.method !== 'GET') throw new Refusal(405, `${command} is asked for with GET`);
    checkMayUse('snapshot', request, parts.inspection);
    await COMMANDS[command](exchange, caller, parts);
    parts.audit?.onAdminCommand(caller, command, 'success');
  } catch (error) {
    const { message } = error as Error;
    parts.audit?.onAdminCommand(caller, command, 'failure');
    parts.log.event('backupFailed', `${command} failed`, { by: caller.address, reason: message });
    if (response.headersSent) response.destroy();
    else sendJson(response, statusOf(error), { command, error: message });
  }
}

function statusOf(error: unknown): number {
  if (error instanceof Refusal) return error.httpStatus;
  return error instanceof DataError ? 404 : 500;
}

function search(exchange: Exchange, { identities }: Caller, parts: BackupParts): Promise<void> {
  const query = changeQueryIn(exchange.query);
  return parts.backups.read(identities, async () => {
    const report = await searchHistory(historyOf(parts, exchange), query, identities);
    sendJson(exchange.response, 200, { command: 'history', error: null, ...report });
  });
}

function snapshotAt(exchange: Exchange, caller: Caller, parts: BackupParts): Promise<void> {
  const { query, response } = exchange;
  const point = pointIn(query, 'at');
  return parts.backups.read(caller.identities, async () => {
    const tree = await historyOf(parts, exchange).treeAt(point);
    // The past tree may have private znodes that the present one lacks.
    checkMayReadAll(tree, caller.identities);
    const content = await backupOf(freeze(tree));
    const zxid = zxidText(content.zxid);
    response.setHeader('last_zxid', zxid).setHeader('snapshot_size', content.bytes);
    await stream(content, response);
    const fields = { by: caller.address, at: pointText(point), zxid, bytes: content.bytes };
    parts.log.event('backupTaken', 'backup taken from the history', fields);
  });
}

function historyOf({ inspection }: BackupParts, { request, response }: Exchange): TreeHistory {
  const { settings, coordinator, status } = inspection;
  const { dataDir: directory, clusterId, groupId: group } = settings;
  const index = coordinator.lastAppliedIndex;
  const applied = status && { index, term: Math.max(status.raft.term, status.leadership.term) };
  const room = ownRoom();
  let signalledMs = performance.now();
  return new TreeHistory({
    log: new LogHistory({ fileSystem: new RealFileSystem(), directory, clusterId, group, applied }),
    present: { index, timeMs: Math.max(Date.now(), status?.timeMs ?? 0) },
    onSlice: (tree) => {
      if (request.socket.destroyed) throw new Refusal(499, 'the caller has disconnected');
      const lack = tree && lackOf(room, sizeOf(coordinator), sizeOf(tree));
      if (lack !== undefined) {
        const advice = 'read its data directory with --from, on a machine with enough memory';
        throw new Refusal(507, `a second tree does not fit into this node's ${lack}: ${advice}`);
      }
      if (performance.now() - signalledMs < POINT_IN_TIME_LIMITS.keepAliveMs) return;
      signalledMs = performance.now();
      // Keeps the caller's idle timeout from ending a long replay.
      if (request.httpVersion !== '1.0') response.writeProcessing();
    },
  });
}

const sizeOf = (tree: Coordinator): TreeSize => ({
  znodes: tree.znodeCount,
  bytes: tree.approximateDataSize,
});

function pointIn(query: URLSearchParams, name: string): PointInTime {
  const point = parsePoint(query.get(name) ?? '');
  if (point === undefined)
    throw new Refusal(400, `${name} must be a zxid (0x1f4) or a time (2026-03-01T14:05:00Z)`);
  return point;
}

function changeQueryIn(query: URLSearchParams): ChangeQuery {
  const { burstsListedDefault, burstsListedMax } = POINT_IN_TIME_LIMITS;
  const path = query.get('path') ?? '/';
  if (!isValidPath(path)) throw new Refusal(400, 'path must be the path of a znode, like /app');
  const kind = CHANGE_KINDS.find((one) => one === query.get('kind'));
  if (query.has('kind') && kind === undefined) {
    throw new Refusal(400, `kind must be one of ${CHANGE_KINDS.join(', ')}`);
  }
  const limit = Number(query.get('limit') ?? burstsListedDefault);
  if (!Number.isInteger(limit) || limit < 1 || limit > burstsListedMax) {
    throw new Refusal(400, `limit must be a whole number from 1 to ${burstsListedMax}`);
  }
  return { path, kind, limit, since: query.has('since') ? pointIn(query, 'since') : undefined };
}
