/*
 * A four-letter word takes the place of the first frame's length. The answer is text, after which
 * the connection closes. Field names and their order are ZooKeeper's.
 */
import { type Logger, onReportFailed } from '../../common/log/logger.ts';
import { REPORTED_VERSION } from '../../common/release.ts';
import { NOT_SERVING } from '../../node/admin/command.ts';
import { memberLines } from '../../node/members/member-note.ts';
import { failoversJson } from '../../node/reports/failover-report.ts';
import { healthLines } from '../../node/reports/health-report.ts';
import { certificateDaysLeft } from '../../node/reports/node-report.ts';
import { type NodeView, PEER_GROUPS_WORD, type Starting } from '../../remote/reports/node-view.ts';
import { configuration, quorumConfiguration } from './configuration-report.ts';
import { environment } from './environment.ts';
import { byPath, type Inspection } from './inspection.ts';
import { decimal, monitorText } from './monitor-value.ts';
import { monitorValues } from './monitor-values.ts';
import type { ServerReport } from './server-report.ts';
import { dumpLines } from './session-dump.ts';
import { type Reader, visiblePaths } from './visible-paths.ts';
import type { Connection } from '../connections/connection.ts';
import { operationName } from '../requests/operation-names.ts';

const hex = (value: number | bigint): string => `0x${value.toString(16)}`;
const lines = (all: readonly string[]): string => all.map((line) => `${line}\n`).join('');

type Answer = (inspection: Inspection, reader: Reader) => string;

/** The words that are answered even while the node is not serving. */
const ALWAYS: Readonly<Record<string, Answer>> = {
  ruok: () => 'imok',
  envi: () => lines(['Environment:', ...environment().map(([key, value]) => `${key}=${value}`)]),
  gtmk: ({ traceMask }) => String(traceMask),
  stmk: ({ traceMask }) => String(traceMask),
  isro: readOnlyState,
  dgst: digestLines,
  fovr: failoverLines,
  hlth: ({ status, replica }) =>
    status === undefined
      ? `${NOT_SERVING}\n`
      : lines(healthLines(status, certificateDaysLeft(replica.report()))),
  view: ({ replica }) => `${JSON.stringify(replica.fullView())}\n`,
};

const WHILE_SERVING: Readonly<Record<string, Answer>> = {
  conf: configurationLines,
  cons: (inspection) =>
    lines([...inspection.connections().map((one) => connectionLine(one, 'full')), '']),
  crst: resetConnections,
  dirs: directoryLines,
  dump: (inspection, reader) => lines(dumpLines(inspection, reader)),
  hash: hashLine,
  mntr: monitor,
  srst: resetServer,
  srvr: (inspection) => summary(inspection, []),
  stat: (inspection) => summary(inspection, clients(inspection)),
  wchc: watchesBySession,
  wchp: watchesByPath,
  wchs: watchSummary,
};

/**
 * All of ZooKeeper's words, and four more: `dgst` (the tree's digest), `fovr` (the latest
 * failovers), `hlth` (the vitals of the node and its peers) and `view` (the node's view of the
 * cluster).
 */
export const FOUR_LETTER_WORDS: readonly string[] = [
  ...Object.keys(ALWAYS),
  ...Object.keys(WHILE_SERVING),
].sort();

/** It is followed by an eight-byte argument. */
export const SET_TRACE_MASK = 'stmk';
export const TRACE_MASK_BYTES = 8;

/** The four characters that a bad frame length spells, or undefined when they are not a word. */
export function wordOf(length: number): string | undefined {
  const word = String.fromCharCode(
    (length >>> 24) & 0xff,
    (length >>> 16) & 0xff,
    (length >>> 8) & 0xff,
    length & 0xff,
  );
  return FOUR_LETTER_WORDS.includes(word) || word === PEER_GROUPS_WORD ? word : undefined;
}

export function isEnabled(word: string, whitelist: readonly string[]): boolean {
  return whitelist.includes(word === PEER_GROUPS_WORD ? 'view' : word);
}

/** The answer to `grps`, the only word that waits for other nodes. */
export async function peerGroupsLine({ replica }: Inspection): Promise<string> {
  return `${JSON.stringify(await replica.peerReports())}\n`;
}

/** The answer to a word that is not whitelisted. */
export function refusalOf(word: string): string {
  return `${word} is not executed because it is not in the whitelist.\n`;
}

/** The whole answer to a word, one of FOUR_LETTER_WORDS. */
export function answerWord(
  word: string,
  inspection: Inspection,
  reader: Reader,
  log: Logger,
): string {
  try {
    const always = ALWAYS[word];
    if (always !== undefined) return always(inspection, reader);
    if (inspection.mode === undefined) return `${NOT_SERVING}\n`;
    return WHILE_SERVING[word]?.(inspection, reader) ?? '';
  } catch (error) {
    return onReportFailed(log, error);
  }
}

/**
 * The answer of a node that has no state yet; empty for a word whose answer needs one.
 *
 * @param view the node's view, or the reason why it has none. An empty view would claim that the
 *   node belongs to no cluster.
 */
export function answerWhileStarting(word: string, view: NodeView | Starting): string {
  if (word === 'ruok') return 'imok';
  if (word === 'isro') return 'null';
  if (word === 'view') {
    if ('node' in view) return `${JSON.stringify(view)}\n`;
    return `Starting: ${view.text}\nCode: ${view.code}\n`;
  }
  return word === 'hlth' || word in WHILE_SERVING ? `${NOT_SERVING}\n` : '';
}

function readOnlyState({ mode }: Inspection): string {
  if (mode === undefined) return 'null';
  return mode === 'read-only' ? 'ro' : 'rw';
}

function digestLines(inspection: Inspection): string {
  const { zxid, digest } = inspection.digest();
  return lines([`zxid ${zxid}`, `digest ${digest}`]);
}

function failoverLines(inspection: Inspection): string {
  return `${JSON.stringify(failoversJson(inspection.replica.report()))}\n`;
}

/** ZooKeeper keeps a digest for every 128th transaction; this is the current one. */
function hashLine(inspection: Inspection): string {
  const { zxid, digest } = inspection.digest();
  return lines([`${zxid.toString(16)}: ${digest}`]);
}

function configurationLines(inspection: Inspection): string {
  const quorum = quorumConfiguration(inspection);
  const entries = [...configuration(inspection), ...quorum];
  const text = lines(entries.map(([key, value]) => `${key}=${value}`));
  if (quorum.length === 0) return text;
  const membership = ['membership: ', ...memberLines(inspection.members)];
  return `${text}${lines(membership)}version=0`;
}

function resetConnections(inspection: Inspection): string {
  inspection.resetConnectionStats();
  return lines(['Connection stats reset.']);
}

function resetServer({ stats }: Inspection): string {
  stats.reset();
  return lines(['Server stats reset.']);
}

function directoryLines(inspection: Inspection): string {
  const { dataBytes, logBytes } = inspection.directorySizes();
  return lines([`datadir_size: ${dataBytes}`, `logdir_size: ${logBytes}`]);
}

function monitor(inspection: Inspection): string {
  const values = monitorValues(inspection.report());
  return lines(values.map(([name, value]) => `zk_${name}\t${monitorText(value)}`));
}

function clients(inspection: Inspection): readonly string[] {
  const all = inspection.connections().map((one) => connectionLine(one, 'brief'));
  return ['Clients:', ...all, ''];
}

function summary(inspection: Inspection, extra: readonly string[]): string {
  const report = inspection.report();
  const { stats, mode, learners } = report;
  const isReadOnly = mode === 'read-only';
  return lines([
    `Zookeeper version: ${REPORTED_VERSION}`,
    ...(isReadOnly ? ['READ-ONLY mode; serving only read-only clients'] : []),
    ...extra,
    `Latency min/avg/max: ${latencies(report)}`,
    `Received: ${stats.packetsReceived}`,
    `Sent: ${stats.packetsSent}`,
    `Connections: ${report.load.connections}`,
    `Outstanding: ${report.load.outstandingRequests}`,
    `Zxid: ${hex(report.zxid)}`,
    `Mode: ${mode}`,
    `Node count: ${report.znodes}`,
    ...(learners === undefined ? [] : [`Proposal sizes last/min/max: ${proposalSizes(report)}`]),
  ]);
}

function latencies({ stats: { latencyMs } }: ServerReport): string {
  return `${Math.round(latencyMs.min)}/${decimal(latencyMs.mean)}/${Math.round(latencyMs.max)}`;
}

function proposalSizes({ stats: { proposalBytes } }: ServerReport): string {
  return `${proposalBytes.last}/${proposalBytes.min}/${proposalBytes.max}`;
}

function watchesBySession(inspection: Inspection, reader: Reader): string {
  const watches = [...visiblePaths(inspection.watches(), inspection.coordinator, reader)];
  return lines([
    ...watches.flatMap(([id, paths]) => [hex(id), ...paths.map((path) => `\t${path}`)]),
    '',
  ]);
}

function watchesByPath(inspection: Inspection, reader: Reader): string {
  const watches = [...byPath(visiblePaths(inspection.watches(), inspection.coordinator, reader))];
  return lines([
    ...watches.flatMap(([path, ids]) => [path, ...ids.map((id) => `\t${hex(id)}`)]),
    '',
  ]);
}

function watchSummary({ coordinator: { watches } }: Inspection): string {
  return lines([
    `${watches.watchers().size} connections watching ${watches.pathCount} paths`,
    `Total watches:${watches.watchCount}`,
  ]);
}

/** A connection in the format of `cons` (full) or `stat` (brief). */
function connectionLine(connection: Connection, form: 'full' | 'brief'): string {
  const { remote, waiting, traffic, sessionId } = connection;
  const counts = `queued=${waiting.size},recved=${traffic.received},sent=${traffic.sent}`;
  const session = form === 'brief' || sessionId === 0 ? '' : sessionPart(connection);
  return ` /${remote}[${connection.interestOps.toString(16)}](${counts}${session})`;
}

function sessionPart(connection: Connection): string {
  const { clientSessionId, traffic, establishedMs, sessionTimeoutMs } = connection;
  const { lastXid, lastOpCode, lastZxid, lastLatencyMs, latencyMsMin, latencyMsMax } = traffic;
  return [
    `,sid=${hex(clientSessionId)}`,
    `,lop=${operationName(lastOpCode)}`,
    `,est=${establishedMs}`,
    `,to=${sessionTimeoutMs}`,
    lastXid < 0 ? '' : `,lcxid=${hex(lastXid)}`,
    `,lzxid=${lastZxid < 0 ? '0xffffffffffffffff' : hex(lastZxid)}`,
    `,lresp=${Math.round(traffic.lastResponseMs)}`,
    `,llat=${Math.round(lastLatencyMs)}`,
    `,minlat=${Math.round(latencyMsMin)}`,
    `,avglat=${Math.floor(traffic.latencyMsMean)}`,
    `,maxlat=${Math.round(latencyMsMax)}`,
  ].join('');
}
