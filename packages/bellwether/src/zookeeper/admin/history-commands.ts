import { type Coordinator, freeze, isValidPath } from '@bellwether/coordination';
import { LogHistory, RealFileSystem } from '@bellwether/storage';
import { zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { memoryLimits } from '../../common/memory-limits.ts';
import { Refusal } from '../../common/refusal.ts';
import type { AdminCall, AdminCommand, JsonFields } from '../../node/admin/command.ts';
import { backupOf } from '../backup-format/backup-content.ts';
import { tagOfReplica } from '../backup-format/tree-tag.ts';
import { missingMemory, type TreeSize } from '../backups/room.ts';
import { checkMayReadAll } from '../backups/tree-rights.ts';
import { type ChangeQuery, searchHistory } from '../history/changes.ts';
import { POINT_IN_TIME_LIMITS } from '../history/limits.ts';
import { CHANGE_KINDS, parsePoint, type PointInTime, pointText } from '../history/point-in-time.ts';
import { TreeHistory } from '../history/tree-history.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { stream } from './backup-commands.ts';

type Call = AdminCall<ZookeeperServer>;

/** Point-in-time commands, for callers that may take a backup. */
export const HISTORY_COMMANDS: readonly AdminCommand<ZookeeperServer>[] = [
  { names: ['history'], access: 'snapshot', run: (call) => read(call, search(call)) },
  { names: ['snapshot_at'], access: 'snapshot', run: (call) => read(call, snapshotAt(call)) },
];

type Work = (history: TreeHistory) => Promise<JsonFields | undefined>;

async function read(call: Call, work: Work): Promise<JsonFields | undefined> {
  try {
    const { backups } = call.replica.service;
    return await backups.read(call.caller.identities, () => work(historyOf(call)));
  } catch (error) {
    throw error instanceof DataError ? new Refusal(404, error.message) : error;
  }
}

function search({ query, caller }: Call): Work {
  const changes = changeQueryIn(query);
  return async (history) => ({ ...(await searchHistory(history, changes, caller.identities)) });
}

function snapshotAt({ query, response, replica, caller }: Call): Work {
  const point = pointIn(query, 'at');
  return async (history) => {
    const tree = await history.treeAt(point);
    // The past tree may have private znodes that the present one lacks.
    checkMayReadAll(tree, caller.identities);
    const content = await backupOf(freeze(tree), tagOfReplica(replica));
    const zxid = zxidText(content.zxid);
    response.setHeader('last_zxid', zxid).setHeader('snapshot_size', content.bytes);
    await stream(content, response);
    const fields = { by: caller.address, at: pointText(point), zxid, bytes: content.bytes };
    replica.options.log.event('backupTaken', 'backup taken from the history', fields);
    return undefined;
  };
}

function historyOf({ replica, request, response }: Call): TreeHistory {
  const { settings, coordinator, status } = replica.service.inspection;
  const { dataDir: directory, clusterId, groupId: group } = settings;
  const index = coordinator.lastAppliedIndex;
  const applied = status && { index, term: Math.max(status.raft.term, status.leadership.term) };
  const room = memoryLimits();
  let signalledMs = performance.now();
  return new TreeHistory({
    log: new LogHistory({ fileSystem: new RealFileSystem(), directory, clusterId, group, applied }),
    present: { index, timeMs: Math.max(Date.now(), status?.timeMs ?? 0) },
    onSlice: (tree) => {
      if (request.socket.destroyed) throw new Refusal(499, 'the caller has disconnected');
      const lack = tree && missingMemory(room, sizeOf(coordinator), sizeOf(tree));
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
