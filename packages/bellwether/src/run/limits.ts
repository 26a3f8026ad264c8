import { assert } from '../common/assert.ts';

const KIB = 1024;

/** The defaults of the flags. */
export const RUN_DEFAULTS = {
  /** The program is frozen at its end, and moves after 107 %. */
  leaseMs: 6_000,
  /** Counted from the program's latest work, up to the second limit. */
  startTimeoutMs: 120_000,
  workingStartMs: 3_600_000,
  unhealthyMs: 30_000,
  /** A program that does not answer at all may be busy with one long request. */
  unansweredMs: 120_000,
  /** Below the 30 s after which Kubernetes kills a container. */
  drainTimeoutMs: 20_000,
  /** For a program that has failed. In a planned stop, its connections are cut off then. */
  stopTimeoutMs: 10_000,
  /** For a planned drain and stop together. The files in deploy/run allow 90 s. */
  moveTimeoutMs: 85_000,
  waitTimeoutMs: 60_000,
  waitingMax: 5_000,
} as const;

/** A hold outlasts an outage of about half its session's timeout, which must cover the lease. */
const SESSION_LEASES = 2.5;
const SESSION_MS_MIN = 10_000;

export const sessionMsOf = ({ leaseMs }: { readonly leaseMs: number }): number =>
  Math.max(SESSION_MS_MIN, Math.ceil(SESSION_LEASES * leaseMs));

/** Limits of the decisions on where the program runs. */
export const DECISION_LIMITS = {
  /** The next candidate steps in if the one before it has not taken the program by then. */
  rankMs: 500,
  /** A standby waits this long after its stop signal to learn whether the active one has one too. */
  togetherMs: 500,
  /** A majority that outlasts a replica's exit by this long has not depended on that replica. */
  exitMs: 10_000,
  /** A replica that was told to stop waits this long for a standby to get the latest data. */
  successorMs: 20_000,
  /** The program serves again if its requests have not ended by then, and moves when they have. */
  firstDrainMs: 400,
  /** The least time for the requests that have begun meanwhile. */
  lastDrainMs: 5_000,
  /** Failures in a row after which the program moves, or a lone supervisor gives up. */
  failuresMax: 3,
  /** The wait after the second failure in a row. It doubles with each further one. */
  backOffMs: 250,
  backOffMsMax: 10_000,
  /** A run of this length ends a series of failures. */
  stableMs: 60_000,
  /** A standby forgets the failures of a program that has also worked there. */
  forgetMs: 600_000,
} as const;

/** Limits of the supervision of one process tree. */
export const PROCESS_LIMITS = {
  /** The program is frozen this long before its lease ends, which may take the second time. */
  marginMs: 100,
  freezeMs: 60,
  /** The same wait for parents to stop, in a pause for its files. */
  pauseMs: 1_000,
  /** The guard looks at this interval whether something has continued a frozen program. */
  frozenPollMs: 50,
  /** It kills one whose supervisor stays silent, since that may hold locks that a successor needs. */
  abandonedMs: 60_000,
  /** The guard gets a new deadline at this interval. */
  renewMs: 100,
  /** The interval of the checks for a listening port, for readiness, and for health. */
  listenPollMs: 20,
  readyPollMs: 100,
  healthPollMs: 2_000,
  /** The time for one attempt of a check. */
  checkMsMax: 10_000,
  /** Without `--ready`, a program is asked whether it lives after it has left requests unanswered. */
  silenceMs: 10_000,
  /** A program without a port is ready once it has run for this long. */
  portlessMs: 1_000,
  /** The log says why the program is not ready at this interval. */
  progressMs: 10_000,
  /** A start is working if it uses this share of a core, writes this much, or reads this much. */
  workShare: 0.01,
  workWrittenBytes: 64,
  workReadBytes: 4 * KIB * KIB,
  /** The program's processes are the kernel's first victims while the supervisor needs less. */
  supervisorBytesMax: KIB * KIB * KIB,
  /** Added for the program. With 19, a throttled cgroup has left the supervisor waiting for 10 s. */
  niceness: 10,
} as const;

/** Limits of the supervisor's work on the program's folders. */
export const DATA_LIMITS = {
  lookMs: 100,
  /** Before the first start, the folders are listed again after this long, or longer if large. */
  surveyMs: 1_000,
  /** The log says what a replica waits for after this long, and an adoption's progress this often. */
  quietMs: 5_000,
  progressMs: 5_000,
  /** Replication that has not advanced for this long is reported. */
  stalledMs: 5_500,
  /** A standby measures its lag at this interval. It is current with less than the second time. */
  lagPollMs: 1_000,
  currentMs: 1_000,
  /** With this much lag it is not ready. An election takes less. */
  laggingMs: 5_000,
  /** The least time between two looks at the program's ports, mappings and files. */
  inspectMs: 2_000,
  /** A replica that stops waits this long for the last changes. */
  lastReadMs: 250,
  setAsideMs: 600_000,
  warningsMax: 100,
  namedFilesMax: 10,
} as const;

/** Limits of the forwarded ports. */
export const FORWARD_LIMITS = {
  /** Clients per replica. A small one accepts one for this much memory, and keeps these descriptors. */
  clientsMax: 20_000,
  memoryBytesPerClient: 128 * KIB,
  ownDescriptors: 160,
  headerBytesMax: 64 * KIB,
  /** The program's output that may wait at the gate, for each connection. */
  heldBytesMax: 256 * KIB,
  /** A connection's input also waits at the gate, each time after this much. */
  pacedBytes: 1024 * KIB,
  /** Requests that a client has sent ahead on one connection. */
  pipelinedMax: 128,
  /** Above the idle timeouts of the usual load balancers, which should close first. */
  keepAliveMs: 75_000,
  /** From a connection's first request. Below the idle timeouts of the usual programs. */
  reuseMs: 1_000,
  /** Connections to one port of the program that are being opened at once. */
  dialsMax: 32,
  dialMsMax: 3_000,
  /**
   * Tunnels that a standby opens at once. Their handshakes share the active replica's CPU, so too
   * many would all time out together, again and again.
   */
  handshakesMax: 8,
  /** A replica then also tries to reach the active one through the others. */
  relayAfterMs: 1_000,
  /** Tunnels are reset after this long without an answer. TCP takes 6.2 s to outlast a break of 3. */
  pingMs: 1_000,
  silenceMsMax: 8_000,
  /** The pause before a further attempt. It lets the remains of a crashed program disappear. */
  retryMs: 50,
  /** A safe request may be sent this many times, since it may be what crashes the program. */
  sendsMax: 2,
  /** In a planned move, a safe request without an answer by then goes to the successor. */
  longPollMs: 1_000,
  /** After the stop signal, the program has this long to end its WebSockets and event streams. */
  endlessMs: 200,
  /** After the stop signal, a TCP connection is idle when nothing has followed an answer this long. */
  tcpIdleMs: 1_000,
  tcpLookMs: 100,
  /** After this share of the stop's time, TCP connections are ended between two requests. */
  tcpLateShare: 0.8,
  /** Responses may be read for this long after their program has stopped. */
  lingerMs: 60_000,
  idleTunnelMs: 30_000,
  /** The far end of a tunnel gets this long to close a connection, so that it can be reused. */
  closeMs: 1_000,
} as const;

assert(FORWARD_LIMITS.relayAfterMs < FORWARD_LIMITS.dialMsMax, 'a relay gets its chance');
assert(DECISION_LIMITS.firstDrainMs < FORWARD_LIMITS.longPollMs, 'a slow GET is not sent twice');
assert(FORWARD_LIMITS.longPollMs < DECISION_LIMITS.lastDrainMs, 'a long poll does not use it up');
assert(PROCESS_LIMITS.freezeMs < PROCESS_LIMITS.marginMs, 'a freeze ends within the lease');
assert(DECISION_LIMITS.backOffMsMax < DECISION_LIMITS.stableMs, 'a crash loop is never stable');
