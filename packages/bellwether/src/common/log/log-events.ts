import type { LogNoteEvent } from '@bellwether/cluster/internal';
import type { LogLevel } from './logger.ts';

export interface LogRule {
  readonly level: LogLevel;
  /** The remedy for an operator; absent if no action is needed. */
  readonly advice?: string;
  /**
   * Which lines count as repeats: identical ones ('same', the default), all of this event ('any'),
   * all of this event and peer ('peer'), or none.
   */
  readonly repeats?: 'same' | 'any' | 'peer' | 'none';
  /** The event that this one resolves for the same peer. Its pending repeat count is dropped. */
  readonly ends?: LogNoteEvent;
  /** The process may exit after this event, so pending repeat counts are written first. */
  readonly mayBeLast?: true;
}

const STEP = { level: 'info', repeats: 'none' } as const;
const NOTE = { level: 'info' } as const;
const PORT = 'restart the node, and check its machine for other problems';

/**
 * The server's log events. Alerts and collectors depend on these names, so they never change.
 * docs/reference/log-events.md explains each.
 */
const OWN_EVENTS = {
  adminPortFailed: { level: 'error', advice: PORT },
  auditFailed: { level: 'error', advice: 'make sure that the audit log file is writable' },
  backupFailed: { level: 'warn' },
  backupRestored: { level: 'warn', repeats: 'none' },
  backupTaken: STEP,
  badFrame: {
    level: 'warn',
    advice: 'find the program at that address: it is not using the ZooKeeper protocol',
  },
  certificateEnded: { level: 'error' },
  certificateEnds: { level: 'warn' },
  certificatesRefused: { level: 'error' },
  certificatesRenewed: STEP,
  clientPortFailed: { level: 'error', advice: PORT },
  copyDropped: {
    level: 'warn',
    advice: 'if it repeats, check the old servers with "bellwether inspect"',
  },
  clientsSpread: { ...NOTE, repeats: 'any' },
  connectionsShed: STEP,
  dashboardChange: STEP,
  dashboardFailed: {
    level: 'error',
    advice: 'report this bug; the dashboard and the cluster keep running',
  },
  discovered: STEP,
  discoveryWaits: {
    level: 'warn',
    advice: 'if this persists, check the DNS records and the other nodes',
  },
  diskFills: {
    level: 'warn',
    advice: 'free up space or enlarge the disk: a node with a full disk stops serving',
    repeats: 'none',
  },
  electionTook: STEP,
  following: STEP,
  groupClosed: STEP,
  groupDiffers: {
    level: 'warn',
    advice: 'correct the settings, or use "bellwether groups move NAME --nodes ID,..."',
  },
  groupNotAdded: { level: 'warn', advice: 'fix the cause; the node will retry' },
  groupOpened: STEP,
  groupPortTaken: { level: 'error', advice: 'free the port; the node will retry' },
  groupsChanged: STEP,
  handedOver: STEP,
  handOverAsked: STEP,
  handshakeFailed: { level: 'warn' },
  healthPortFailed: { level: 'error', advice: PORT },
  leadership: STEP,
  leaderOutOfReach: {
    level: 'warn',
    advice: 'run "bellwether health" to see which nodes are down or unreachable',
    repeats: 'any',
  },
  listening: STEP,
  limitCleared: NOTE,
  limitReached: { level: 'warn' },
  limits: NOTE,
  loginFailed: {
    level: 'warn',
    advice: "compare the client's user and password with those of this node",
  },
  logNotReopened: {
    level: 'warn',
    advice: "create the new file for the node's user, or rotate with copytruncate",
  },
  logsReopened: STEP,
  loginMissing: {
    level: 'warn',
    advice: 'give the client credentials, or remove the scheme from client.requiredSchemes',
  },
  notAMember: {
    level: 'warn',
    advice: 'stop this node, or add it with "bellwether members add ID HOST:PORT --client PORT"',
    repeats: 'any',
  },
  notFollowing: { level: 'warn' },
  noLeader: {
    level: 'error',
    advice: 'start the nodes that are down, or repair the network',
    repeats: 'none',
  },
  metricsPortFailed: { level: 'error', advice: PORT },
  operatorRefused: { level: 'warn' },
  quotaExceeded: { level: 'warn', advice: 'delete unneeded znodes, or raise the quota' },
  reconfigRefused: { level: 'warn' },
  reportFailed: { level: 'error', advice: 'the node keeps running; check the logged error' },
  rejoining: { level: 'warn', advice: 'list all members in the peers of this node' },
  replyTooLong: { level: 'warn', advice: 'request less data at once' },
  requestTooLong: {
    level: 'warn',
    advice: 'store less in one znode, or raise limits.frameBytesMax on all nodes',
  },
  restoring: { level: 'warn' },
  predecessorFound: { level: 'warn', advice: 'run "bellwether health" to see how to restore it' },
  scheduledBackupFailed: { level: 'error', advice: 'fix the cause; the backup will be retried' },
  scheduledBackupTaken: STEP,
  sessionExpired: NOTE,
  sessionInvalid: NOTE,
  sessionMoved: NOTE,
  settings: { level: 'warn' },
  settingsNote: NOTE,
  slowClient: {
    level: 'warn',
    advice: 'check the client and its network: it is not reading its replies',
  },
  stateDiffers: { level: 'error', advice: 'keep the directory damaged/, and report this bug' },
  stopped: STEP,
  stopping: { ...STEP, mayBeLast: true },
  systemdNotTold: { level: 'warn', advice: 'make sure that this user can run systemd-notify' },
  takingOver: STEP,
  tooManyConnections: {
    level: 'warn',
    advice: 'have clients share a connection, or raise limits.connectionsPerAddressMax',
  },
  tooManyConnectionsInAll: {
    level: 'warn',
    advice: 'spread the clients over all nodes, or raise limits.connectionsMax',
  },
  unrecoverable: {
    level: 'error',
    advice: 'fix the cause, then restart the node',
    mayBeLast: true,
  },
  zookeeperIsBack: {
    level: 'error',
    advice: 'stop and disable ZooKeeper: clients that reach it see different data',
  },
} as const satisfies Readonly<Record<string, LogRule>>;

/** The events of the consensus half. */
const CONSENSUS_EVENTS: Readonly<Record<LogNoteEvent, LogRule>> = {
  aloneWithoutPort: { level: 'warn', advice: 'free the port before other nodes join' },
  deadNodeRemoved: {
    level: 'warn',
    advice: 'replace it: the cluster now tolerates fewer failures',
  },
  deadNodeReplaced: { level: 'warn', advice: 'repair it: it will rejoin as a standby' },
  diskFull: { level: 'error', advice: 'free up space or enlarge the disk', repeats: 'none' },
  diskHasSpace: STEP,
  fileDamaged: { level: 'warn', advice: 'the node repairs it; check the disk', repeats: 'none' },
  fileRepaired: STEP,
  filesLost: { level: 'error', advice: 'find out what removed them', repeats: 'none' },
  filesWrittenBack: STEP,
  leaderSuspected: { level: 'warn', repeats: 'none' },
  linkRecovered: { ...NOTE, ends: 'linkRelayed' },
  linkRelayed: {
    level: 'warn',
    advice: 'check the network and the firewall between the two nodes',
    repeats: 'peer',
  },
  logRepaired: NOTE,
  logRestarted: NOTE,
  mayStartAlone: { level: 'warn' },
  membersChanged: STEP,
  peerConnected: { ...STEP, ends: 'peerUnreachable' },
  peerLost: { level: 'warn', repeats: 'none' },
  peerMisunderstood: { level: 'warn', advice: 'run the same version on all nodes' },
  peerRefused: { level: 'warn' },
  peerTls: NOTE,
  portOpened: STEP,
  portUnavailable: {
    level: 'warn',
    advice: 'free the port: other machines cannot reach this one there',
  },
  peerUnreachable: {
    level: 'warn',
    advice: 'start that node, or allow connections to its peer port',
    repeats: 'peer',
  },
  rebuilding: {
    level: 'warn',
    advice: 'keep the directory damaged/ for a bug report',
    repeats: 'none',
  },
  rebuilt: STEP,
  slowFlush: {
    level: 'warn',
    advice: 'put the log on a dedicated (dataLogDir) or faster disk',
    repeats: 'any',
  },
  snapshotFailed: {
    level: 'warn',
    advice: 'check the free disk space: the log grows until a snapshot succeeds',
  },
  snapshotMoved: STEP,
  betterLeader: { level: 'warn', advice: 'check the disk and the network links of this machine' },
  stalled: { level: 'warn', advice: 'check the disk, memory and CPU of this machine' },
  notAdded: { level: 'warn' },
  founderAwaited: {
    level: 'warn',
    advice: 'start that node; if it runs as a single server, list the same peers and restart it',
  },
  damageFound: { level: 'error', advice: 'check the disk of this machine' },
  diskOutdated: { level: 'error', advice: 'check that the right volume is mounted' },
  clusterMoved: {
    level: 'warn',
    advice: 'record the new addresses: see docs/operating/cloning.md',
  },
  historyConflict: {
    level: 'error',
    advice: '`bellwether health` shows how to keep either history',
  },
  continuedAlone: {
    level: 'warn',
    advice: 'writes may have one copy until the other node is back',
  },
  witnessRefused: { level: 'error' },
  witnessFailed: { level: 'error', advice: 'until it works, two voters tolerate no failure' },
  witnessRecovered: STEP,
  identityStored: STEP,
  repairBlocked: { level: 'error' },
  repairDone: STEP,
  repairProgress: NOTE,
  consensusSilent: {
    level: 'error',
    advice: 'restart the node if this persists, and check its machine for a hung disk or swapping',
    repeats: 'none',
  },
  consensusResumed: STEP,
  waitingForLock: NOTE,
  waitingForName: { level: 'warn' },
  wrongAddress: { level: 'warn', repeats: 'peer' },
  zoneRecorded: STEP,
};

/** Those of `bellwether run`. */
const RUN_EVENTS = {
  programStarting: STEP,
  programReady: STEP,
  programElsewhere: STEP,
  programNotReady: { level: 'warn', repeats: 'none' },
  programFailed: { level: 'error', repeats: 'none' },
  programWaits: STEP,
  programDraining: STEP,
  programSettling: STEP,
  orphansKilled: { level: 'warn', repeats: 'none' },
  programStopping: STEP,
  programLostLease: { level: 'error', repeats: 'none' },
  programKilled: {
    level: 'warn',
    repeats: 'none',
    advice: 'check --stop-signal and --stop-timeout',
  },
  requestsOpen: { level: 'warn', repeats: 'none', advice: 'raise --drain-timeout' },
  clientsOpen: {
    level: 'warn',
    repeats: 'none',
    advice:
      'if another signal stops it sooner, as SIGINT does PostgreSQL, give that as --stop-signal',
  },
  stopPostponed: {
    level: 'error',
    repeats: 'none',
    advice: 'start a replica with a release that works, or send the signal again',
  },
  dataWaiting: STEP,
  dataObstacle: { level: 'warn', repeats: 'none' },
  dataReady: STEP,
  dataAdopting: STEP,
  dataAdopted: STEP,
  dataConverted: STEP,
  dataSetAside: { level: 'warn', repeats: 'any' },
  dataInterrupted: { level: 'warn', repeats: 'any' },
  dataMarkerIgnored: { level: 'warn' },
  dataReplaced: { level: 'warn' },
  dataStalled: { level: 'error' },
  dataSlow: { level: 'warn' },
  dataNotCovered: { level: 'warn' },
  dataBypass: { level: 'warn' },
} as const;

export type LogEvent = keyof typeof OWN_EVENTS | keyof typeof RUN_EVENTS | LogNoteEvent;

export const LOG_EVENTS: Readonly<Record<LogEvent, LogRule>> = {
  ...OWN_EVENTS,
  ...RUN_EVENTS,
  ...CONSENSUS_EVENTS,
};
