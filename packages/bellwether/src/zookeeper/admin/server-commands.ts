/* ZooKeeper's commands about this node: its settings, state and counters. */
import { REPORTED_VERSION } from '../../common/release.ts';
import type { JsonFields } from '../../remote/admin/ask-admin.ts';
import type { SizeStats } from '../connections/size-stats.ts';
import { configuration } from '../reports/configuration-report.ts';
import { newestSnapshot } from '../reports/directory-sizes.ts';
import { environment } from '../reports/environment.ts';
import { byPath, type Inspection } from '../reports/inspection.ts';
import { monitorValues } from '../reports/monitor-values.ts';
import type { ServerReport } from '../reports/server-report.ts';
import { setsByExpiry } from '../reports/session-dump.ts';
import { type Reader, visiblePaths } from '../reports/visible-paths.ts';
import { clientSessionId } from '../sessions/client-session-id.ts';
import { connectionJson, idJson } from './connection-json.ts';

/** The mask is a signed 64-bit integer. Above this value, a JSON number would lose precision. */
const TRACE_MASK_MAX = BigInt(Number.MAX_SAFE_INTEGER);

/** A command that reports or resets. */
export interface ReportCommand {
  readonly names: readonly [string, ...string[]];
  /** serving: it answers only while the node serves requests, as in ZooKeeper. */
  readonly when: 'always' | 'serving';
  /** Default: public. */
  readonly access?: 'private' | 'reset';
  readonly run: (inspection: Inspection, query: URLSearchParams, reader: Reader) => JsonFields;
}

export const SERVER_COMMANDS: readonly ReportCommand[] = [
  { names: ['configuration', 'conf', 'config'], when: 'serving', run: configurationJson },
  {
    names: ['connection_stat_reset', 'crst'],
    when: 'serving',
    access: 'reset',
    run: resetConnections,
  },
  { names: ['connections', 'cons'], when: 'serving', run: connections },
  { names: ['dirs'], when: 'serving', run: directories },
  { names: ['dump'], when: 'serving', access: 'private', run: dump },
  {
    names: ['environment', 'env', 'envi'],
    when: 'always',
    run: () => Object.fromEntries(environment()),
  },
  { names: ['get_trace_mask', 'gtmk'], when: 'always', run: traceMask },
  { names: ['hash'], when: 'serving', run: hash },
  {
    names: ['is_read_only', 'isro'],
    when: 'serving',
    run: ({ mode }) => ({ read_only: mode === 'read-only' }),
  },
  { names: ['last_snapshot', 'lsnp'], when: 'serving', run: lastSnapshot },
  { names: ['monitor', 'mntr'], when: 'always', run: monitorJson },
  { names: ['ruok'], when: 'serving', run: () => ({}) },
  { names: ['server_stats', 'srvr'], when: 'serving', run: serverStats },
  { names: ['set_trace_mask', 'stmk'], when: 'always', access: 'reset', run: setTraceMask },
  { names: ['stat_reset', 'srst'], when: 'serving', access: 'reset', run: resetStats },
  { names: ['stats', 'stat'], when: 'serving', run: stats },
  { names: ['system_properties', 'sysp'], when: 'always', run: () => runtimeProperties() },
  { names: ['watch_summary', 'wchs'], when: 'serving', run: watchSummary },
  { names: ['watches', 'wchc'], when: 'serving', access: 'private', run: watches },
  { names: ['watches_by_path', 'wchp'], when: 'serving', access: 'private', run: watchesByPath },
];

/** `clientPort` becomes `client_port`. */
function configurationJson(inspection: Inspection): JsonFields {
  const shown = configuration(inspection).filter(([key]) => !/Size$|^secure/.test(key));
  return Object.fromEntries(
    shown.map(([key, value]) => [key.replace(/[A-Z]/g, (c) => `_${c.toLowerCase()}`), value]),
  );
}

function resetConnections(inspection: Inspection): JsonFields {
  inspection.resetConnectionStats();
  return {};
}

function connections(inspection: Inspection): JsonFields {
  return connectionsByTransport(inspection, 'full');
}

function connectionsByTransport(inspection: Inspection, form: 'full' | 'brief'): JsonFields {
  const all = inspection.connections();
  const [secure, plain] = [true, false].map((isSecure) =>
    all
      .filter(({ socket }) => (socket.encrypted === true) === isSecure)
      .map((one) => connectionJson(one, form)),
  );
  return { connections: plain ?? [], secure_connections: secure ?? [] };
}

function directories(inspection: Inspection): JsonFields {
  const { dataBytes, logBytes } = inspection.directorySizes();
  return { datadir_size: dataBytes, logdir_size: logBytes };
}

function dump(inspection: Inspection, _query: URLSearchParams, reader: Reader): JsonFields {
  const sets = setsByExpiry(inspection.sessionExpiryMs() ?? new Map<number, number>());
  const nameOf = (id: number): number | bigint => clientSessionId(inspection.coordinator, id);
  return {
    expiry_time_to_session_ids: Object.fromEntries(
      sets.map(([atMs, ids]) => [atMs, ids.map((id) => idJson(nameOf(id)))]),
    ),
    session_id_to_ephemeral_paths: Object.fromEntries(
      [...visiblePaths(inspection.ephemerals(), inspection.coordinator, reader)].map(
        ([id, paths]) => [String(nameOf(id)), paths],
      ),
    ),
  };
}

function traceMask(inspection: Inspection): JsonFields {
  const mask = inspection.traceMask;
  return { tracemask: mask > TRACE_MASK_MAX || mask < 0n ? String(mask) : Number(mask) };
}

function setTraceMask(inspection: Inspection, query: URLSearchParams): JsonFields {
  const text = query.get('traceMask');
  if (text === null) return { error: 'setTraceMask requires long traceMask argument' };
  if (!/^[+-]?\d{1,19}$/.test(text)) {
    return { error: `setTraceMask requires long traceMask argument, got ${text}` };
  }
  inspection.traceMask = BigInt.asIntN(64, BigInt(text));
  return traceMask(inspection);
}

function hash(inspection: Inspection): JsonFields {
  const { zxid, digest } = inspection.digest();
  return { digests: [{ zxid, digest }] };
}

function lastSnapshot({ settings }: Inspection): JsonFields {
  const newest = newestSnapshot(settings.dataDir);
  const zxid = newest === undefined ? 'ffffffffffffffff' : newest.index.toString(16);
  return { zxid, timestamp: newest === undefined ? -1 : Math.floor(newest.modifiedMs / 1_000) };
}

export function monitorJson(inspection: Inspection): JsonFields {
  const entries = monitorValues(inspection.report()).map(([name, value]): [string, unknown] => {
    return [name, typeof value === 'object' ? value.fraction : value];
  });
  return Object.fromEntries(entries);
}

function sizes({ last, min, max }: SizeStats): JsonFields {
  return { last_buffer_size: last, min_buffer_size: min, max_buffer_size: max };
}

function serverStats(inspection: Inspection): JsonFields {
  const report = inspection.report();
  const replies = sizes(report.stats.replyBytes);
  return {
    version: REPORTED_VERSION,
    read_only: report.mode === 'read-only',
    server_stats: { ...countersOf(report, inspection), client_response_stats: replies },
    client_response: replies,
    ...(report.learners === undefined ? {} : { proposal_stats: sizes(report.stats.proposalBytes) }),
    node_count: report.znodes,
  };
}

function countersOf(report: ServerReport, inspection: Inspection): JsonFields {
  const { dataBytes, logBytes } = inspection.directorySizes();
  const { latencyMs, packetsReceived, packetsSent, authFailures } = report.stats;
  return {
    packets_sent: packetsSent,
    packets_received: packetsReceived,
    data_dir_size: dataBytes,
    log_dir_size: logBytes,
    last_processed_zxid: report.zxid,
    outstanding_requests: report.load.outstandingRequests,
    server_state: report.mode ?? 'null',
    avg_latency: latencyMs.mean,
    max_latency: Math.round(latencyMs.max),
    min_latency: Math.round(latencyMs.min),
    num_alive_client_connections: report.load.connections,
    auth_failed_count: authFailures,
    non_mtlslocal_conn_count: 0,
    non_mtlsremote_conn_count: 0,
    fsync_threshold_exceed_count: 0,
    provider_null: false,
    uptime: Math.round(report.uptimeMs),
  };
}

function resetStats(inspection: Inspection): JsonFields {
  inspection.stats.reset();
  return {};
}

function stats(inspection: Inspection): JsonFields {
  return { ...serverStats(inspection), ...connectionsByTransport(inspection, 'brief') };
}

function watchSummary({ coordinator: { watches: table } }: Inspection): JsonFields {
  return {
    num_connections: table.watchers().size,
    num_paths: table.pathCount,
    num_total_watches: table.watchCount,
  };
}

function watches(inspection: Inspection, _query: URLSearchParams, reader: Reader): JsonFields {
  const watches = [...visiblePaths(inspection.watches(), inspection.coordinator, reader)].map(
    ([id, paths]) => [String(id), paths] as const,
  );
  return { session_id_to_watched_paths: Object.fromEntries(watches) };
}

function watchesByPath(
  inspection: Inspection,
  _query: URLSearchParams,
  reader: Reader,
): JsonFields {
  const sessions = [...byPath(visiblePaths(inspection.watches(), inspection.coordinator, reader))];
  return {
    path_to_session_ids: Object.fromEntries(sessions.map(([path, ids]) => [path, ids.map(idJson)])),
  };
}

/** Node.js's counterpart of Java's system properties. It includes no environment variables. */
function runtimeProperties(): JsonFields {
  const versions = Object.entries(process.versions).map(([name, version]): [string, string] => {
    return [`${name}.version`, version ?? ''];
  });
  const properties: [string, string][] = [
    ...versions,
    ['node.arch', process.arch],
    ['node.flags', process.execArgv.join(' ')],
    ['node.path', process.execPath],
    ['node.platform', process.platform],
    ['process.pid', String(process.pid)],
  ];
  return Object.fromEntries(properties.sort(([a], [b]) => (a < b ? -1 : 1)));
}
