import { assert } from '../assert.ts';
import { LIMITS } from '../limits.ts';

/** Limits of an embedded state machine and its callers. */
export const EMBEDDING_LIMITS = {
  /** Largest command. It delays all later commands, also in the state machine. */
  commandBytesMax: 4 * 1024 * 1024,
  /** Pending commands per node, and their size. Defaults of the `limits` option. */
  proposalsMax: 65_536,
  proposalBytesMax: 64 * 1024 * 1024,
  /** Pending reads per node. Default of the `limits` option. */
  readsMax: 65_536,
  /** A durable state machine commits after this long, and lets the event loop run. */
  applySliceMs: 10,
  /** Default timeout of a leadership transfer. */
  transferMsMax: 5_000,
  /** Hashes kept for replica comparison, and the interval at which they are exchanged. */
  findingsKept: 4_096,
  comparisonMs: 250,
  /** The share of the time that comparing results may take, and the excess that halves the sample. */
  comparisonShareMax: 0.05,
  comparisonDebtMs: 50,
  /** While replicas differ, one counts as running for this long after its last notice. */
  noticeMs: 3_000,
  /** Replicas have run one engine for this long before they copy. A stopped one is missed first. */
  upgradeSettlesMs: 4_000,
  /** The differing parts of a state that are named. */
  subjectsMax: 10,
  /** Entries between two comparisons of whole states. */
  stateComparedEvery: 64,
  /** The default of `eventLoopBlockMsMax`. */
  eventLoopBlockMsMax: 5_000,
  /** After a node first has a leader, the members have this long to report their versions. */
  versionReportMsMax: 2_000,
  /** Writes that wait for the voters of their group are reported after this time. */
  copyWaitReportMs: 5_000,
  stateMachineVersionMax: 2 ** 32 - 1,
  /** `checkSnapshots` ends after this many commands, or at a snapshot of this size. */
  checkedCommandsMax: 1_024,
  checkedBytesMax: 1024 * 1024,
  /** Queries that the snapshot check repeats. */
  checkedQueriesMax: 8,
} as const;

/** Bytes of a finding in a message. */
const FINDING = 13;

assert(EMBEDDING_LIMITS.commandBytesMax <= LIMITS.proposalBytesMax, 'a command is a proposal');
assert(
  LIMITS.proposalBytesMax < EMBEDDING_LIMITS.proposalBytesMax / 2,
  'the largest proposal fits once untilRoom() resolves',
);
assert(EMBEDDING_LIMITS.findingsKept * FINDING < LIMITS.peerFrameBytesMax, 'findings fit a frame');
assert(EMBEDDING_LIMITS.upgradeSettlesMs > EMBEDDING_LIMITS.noticeMs, 'no copy during a restart');
