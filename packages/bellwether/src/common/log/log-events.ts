import type { LogNoteEvent } from '@bellwether/cluster/internal';
import type { LogLevel } from './logger.ts';

export interface LogRule {
  readonly level: LogLevel;
  /** What an operator does about it; nothing has to be done when absent. */
  readonly advice?: string;
  /**
   * What is taken for a line that repeats: the same again ('same', when absent), any other of this event, or of this
   * event and the same peer, or none, since each is a step of what happens.
   */
  readonly repeats?: 'same' | 'any' | 'peer' | 'none';
  /** What is over with it, for the same peer: how often it was so before is not told any more. */
  readonly ends?: LogNoteEvent;
  /** The log may end here: what was counted is told before. */
  readonly isFarewell?: true;
}

const STEP = { level: 'info', repeats: 'none' } as const;
const NOTE = { level: 'info' } as const;
const PORT = 'restart the node, and see what else happens on its machine';

/**
 * What a node says in its log, by the names that alerts and collectors go by: they stay. docs/reference/log-events.md has the same
 * with what each means.
 */
const OWN_EVENTS = {
  adminPortFailed: { level: 'error', advice: PORT },
  auditFailed: { level: 'error', advice: 'see that the file of the audit log can be written' },
  backupFailed: { level: 'warn' },
  backupRestored: { level: 'warn', repeats: 'none' },
  backupTaken: STEP,
  badFrame: {
    level: 'warn',
    advice: "find the program at that address: it doesn't speak ZooKeeper's protocol here",
  },
  certificateEnded: { level: 'error' },
  certificateEnds: { level: 'warn' },
  certificatesRefused: { level: 'error' },
  certificatesRenewed: STEP,
  clientPortFailed: { level: 'error', advice: PORT },
  copyDropped: {
    level: 'warn',
    advice: 'if it repeats, look at the old servers with "bellwether inspect"',
  },
  clientsSpread: { ...NOTE, repeats: 'any' },
  connectionsShed: STEP,
  dashboardChange: STEP,
  dashboardFailed: { level: 'error', advice: 'report it: the page and the cluster go on' },
  discovered: STEP,
  discoveryWaits: {
    level: 'warn',
    advice: 'if it lasts, see to the records in DNS and the other nodes',
  },
  diskFills: {
    level: 'warn',
    advice: 'make room or enlarge it: a node with a full disk does not serve',
    repeats: 'none',
  },
  electionTook: STEP,
  following: STEP,
  groupClosed: STEP,
  groupDiffers: { level: 'warn', advice: 'correct the settings, or use "bellwether groups move"' },
  groupNotAdded: { level: 'warn', advice: 'see to the reason: the node tries again' },
  groupOpened: STEP,
  groupPortTaken: { level: 'error', advice: 'free the port: the node tries again' },
  groupsChanged: STEP,
  handedOver: STEP,
  handOverAsked: STEP,
  handshakeFailed: { level: 'warn' },
  healthPortFailed: { level: 'error', advice: PORT },
  leadership: STEP,
  leaderOutOfReach: {
    level: 'warn',
    advice: 'see with "bellwether health" which nodes are down or cut off',
    repeats: 'any',
  },
  listening: STEP,
  loginFailed: {
    level: 'warn',
    advice: "compare the client's user and password with those of this node",
  },
  loginMissing: {
    level: 'warn',
    advice: 'give the client a user, or take its scheme out of client.requiredSchemes',
  },
  notAMember: {
    level: 'warn',
    advice: 'stop this node, or add it with "bellwether members add"',
    repeats: 'any',
  },
  notFollowing: { level: 'warn' },
  noLeader: {
    level: 'error',
    advice: 'start the nodes that are away, or repair the network to them',
    repeats: 'none',
  },
  metricsPortFailed: { level: 'error', advice: PORT },
  operatorRefused: { level: 'warn' },
  quotaExceeded: { level: 'warn', advice: 'delete what is not needed there, or raise the quota' },
  reconfigRefused: { level: 'warn' },
  reportFailed: { level: 'error', advice: 'the node keeps running; check the logged error' },
  replyTooLong: { level: 'warn', advice: 'have the client ask for less at once' },
  requestTooLong: {
    level: 'warn',
    advice: 'store less in one znode, or raise limits.frameBytesMax on all nodes',
  },
  restoring: { level: 'warn' },
  scheduledBackupFailed: { level: 'error', advice: 'remove the cause; it is tried again' },
  scheduledBackupTaken: STEP,
  sessionExpired: NOTE,
  sessionInvalid: NOTE,
  sessionMoved: NOTE,
  settings: { level: 'warn' },
  settingsNote: NOTE,
  slowClient: { level: 'warn', advice: 'look at the client: it hangs, or its network does' },
  stateDiffers: { level: 'error', advice: 'keep the folder damaged/, and report it' },
  stopped: STEP,
  stopping: { ...STEP, isFarewell: true },
  systemdNotTold: { level: 'warn', advice: 'see that this user can run systemd-notify' },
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
    advice: 'start the node again once the cause is gone',
    isFarewell: true,
  },
  zookeeperIsBack: {
    level: 'error',
    advice: 'stop it, and disable it: clients that reach it see another state',
  },
} as const satisfies Readonly<Record<string, LogRule>>;

/** What the consensus tells. */
const CONSENSUS_EVENTS: Readonly<Record<LogNoteEvent, LogRule>> = {
  aloneWithoutPort: { level: 'warn', advice: 'free the port before other nodes join' },
  deadNodeRemoved: { level: 'warn', advice: 'replace it: the cluster survives fewer failures now' },
  deadNodeReplaced: { level: 'warn', advice: 'repair it: it is a standby when it is back' },
  diskFull: { level: 'error', advice: 'make room or enlarge the disk', repeats: 'none' },
  diskHasSpace: STEP,
  fileDamaged: { level: 'warn', advice: 'the node repairs it; check the disk', repeats: 'none' },
  fileRepaired: STEP,
  leaderSuspected: { level: 'warn', repeats: 'none' },
  logRepaired: NOTE,
  logRestarted: NOTE,
  membersChanged: STEP,
  peerConnected: { ...STEP, ends: 'peerUnreachable' },
  peerLost: { level: 'warn', repeats: 'none' },
  peerMisunderstood: { level: 'warn', advice: 'run the same version on all nodes' },
  peerRefused: { level: 'warn' },
  peerTls: NOTE,
  peerUnreachable: {
    level: 'warn',
    advice: 'start that node, or let this one through to its port',
    repeats: 'peer',
  },
  rebuilding: { level: 'warn', advice: 'keep the folder damaged/ for a report', repeats: 'none' },
  rebuilt: STEP,
  slowFlush: {
    level: 'warn',
    advice: 'give the log a disk of its own (dataLogDir), or a faster one',
    repeats: 'any',
  },
  snapshotFailed: { level: 'warn', advice: 'see that the disk has room: the log grows until then' },
  snapshotMoved: STEP,
  stalled: { level: 'warn', advice: 'look at the disk, memory and processor of this machine' },
  founderAwaited: {
    level: 'warn',
    advice: 'start that node; if it has an import, give this one a copy',
  },
  damageFound: { level: 'error', advice: 'check the disk of this machine' },
  historyConflict: { level: 'error', advice: '`bellwether health` says how to keep either' },
  identityStored: STEP,
  repairBlocked: { level: 'error' },
  repairDone: STEP,
  repairProgress: NOTE,
  waitingForLock: NOTE,
  waitingForName: NOTE,
  zoneRecorded: STEP,
};

export type LogEvent = keyof typeof OWN_EVENTS | LogNoteEvent;

export const LOG_EVENTS: Readonly<Record<LogEvent, LogRule>> = {
  ...OWN_EVENTS,
  ...CONSENSUS_EVENTS,
};
