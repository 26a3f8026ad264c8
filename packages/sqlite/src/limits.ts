import { strict as assert } from 'node:assert';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Limits that decide a command's result are part of the log's format: all replicas must agree. */
export const SQL_LIMITS = {
  /** The text of one statement, in UTF-8. */
  statementBytesMax: 1 * MIB,
  /** A whole write, with its parameters or arguments. It fits the cluster's 4 MiB command. */
  commandBytesMax: 4 * MIB - KIB,
  /** SQLite's own limits for one statement. */
  parametersMax: 32_766,
  columnsMax: 2000,
  batchStatementsMax: 10_000,
  /** The result of one write. A query may return more if there is memory for it. */
  resultRowsMax: 100_000,
  resultBytesMax: 64 * MIB,
  /** Steps of one statement's recursive common table expressions; they take some seconds. */
  recursionStepsMax: 10_000_000,
  randomBlobBytesMax: 16 * MIB,
  /** Each cache of statements holds this many, and this many characters of SQL. */
  cachedStatementsMax: 500,
  cachedCharsMax: 1 * MIB,
  /** One comparison of replicas hashes this many values or bytes, and this much of one value. */
  checkValuesMax: 2000,
  checkBytesMax: 256 * KIB,
  checkValueBytesMax: 64 * KIB,
  /** The page cache of each connection. */
  pageCacheBytes: 16 * MIB,
  /** How long a connection waits for a lock, which only another program would hold. */
  busyTimeoutMs: 5000,
} as const;

assert(SQL_LIMITS.statementBytesMax < SQL_LIMITS.commandBytesMax, 'a statement fits a write');
assert(SQL_LIMITS.randomBlobBytesMax < SQL_LIMITS.resultBytesMax, 'a random blob fits a result');

/** Where statements run, and for how long. These decide no result of a committed write. */
export const TIME_LIMITS = {
  /** The defaults of `statementTimeoutMs`: for writes, and for reads and migrations. */
  writeMs: 10_000,
  longMs: 300_000,
  /** The default of `slowStatementMs`. */
  slowMs: 1000,
  /** The same slow statement or stuck entry is reported this often. */
  reportGapMs: 60_000,
  /** A statement that may visit more rows than this is watched on the event loop, and tried. */
  unwatchedRowsMax: 100,
  /** A search that cannot be watched stays there up to this many, even with a limit or a signal. */
  blindRowsMax: 1000,
  /** The same for any other statement that cannot be watched, and for the rows between two ticks. */
  inlineRowsMax: 20_000,
  /** A statement leaves the event loop after this long, and a write also after this many ticks. */
  inlineMs: 50,
  inlineWriteTicksMax: 50_000,
  /** Without a limit or a signal, a scan of at most so many rows is not watched if it took this long. */
  scanRowsMax: 2_000_000,
  scanMsMin: 0.25,
  /** A call of many statements leaves the event loop after this long. */
  inlineMsMax: 250,
  /** A write that depends on the data waits while this replica has so much on its way. */
  backlogMs: 500,
  backlogRows: 1000,
  /** A transaction whose writes were this quick is cheap to repeat. */
  quickMs: 20,
  /** A low guess of SQLite's speed. A named transaction runs what fits its limit without a try. */
  rowsPerMs: 200,
  /** Under the default limit, a write that reads its tables at most so often gets this for each row. */
  passesMax: 8,
  msPerRow: 1,
  /** Maintenance that has a limit gets a millisecond more for this much of the database. */
  maintainedBytesPerMs: 2000,
  /** A write that has timed out is refused for this long without another try. */
  refusedMs: 60_000,
  /** For long queries. A further one is kept for those that may be short. */
  readProcessesMax: 4,
  /** A container gets one for this much of its memory, and none without this much to spare. */
  memoryBytesPerReadProcess: 384 * MIB,
  processMemoryBytes: 48 * MIB,
  processIdleMs: 30_000,
  processStartMsMax: 30_000,
  /** The pauses after a process could not start, and after one has died. */
  processRetryMs: 10_000,
  processRestartMs: 1000,
  /** An attempt at another program's lock blocks this long. Attempts are at most this far apart. */
  lockedBlockMs: 10,
  lockedRetryMsMax: 250,
  lockedReportMs: 1000,
  /** Clocks that differ by less than this count as equal. They are compared this often. */
  clockToleranceMs: 1000,
  clockCheckMs: 1000,
} as const;

export const TRANSACTION_LIMITS = {
  /** Without `transactionTimeoutMs`, a transaction may hold up others, or be unable to run, this long. */
  timeoutMs: 5000,
  /** It may be idle this long, as a pause harms nobody while nothing waits. */
  idleMsMax: 300_000,
  /** After a pause of `timeoutMs`, a write waits only this long. More than `upkeepWaitMs`. */
  idleWaitMs: 1000,
  /** These are sampled this often. A blocked event loop or a frozen process counts for this much. */
  sampleMs: 100,
  sampleMsMax: 1000,
  /** A replica's own writes leave the queue when one transaction has held them up this long. */
  upkeepWaitMs: 250,
  /** All writes with their parameters. Every replica needs several times that on its disk. */
  bytesMax: 16 * 1024 * MIB,
  /** The parameters of further writes wait in a file, and further queries are not kept at all. */
  keptWritesBytes: 16 * MIB,
  keptQueriesBytes: 64 * MIB,
  /** This many parts of a large transaction are proposed together, and so can share a commit. */
  partsInFlight: 4,
  /** A replica that does not renew the write lock for this long loses it to the next. */
  leaseMs: 2000,
  renewMs: 100,
  /** A script shows this often that it is alive. Its transaction ends after this much silence. */
  scriptBeatMs: 1000,
  scriptSilenceMsMax: 10_000,
  /** While others wait, a holder begins no further transaction after this long. */
  turnMs: 10,
  /** An idle holder keeps the lock this long, unless another replica wants it. */
  lingerMs: 10,
  /** A transaction may build on this many statements that are not committed yet. */
  pipelinedStatementsMax: 256,
  /** Statements that follow each other without I/O give the event loop a turn this often. */
  sliceMs: 10,
  /** A batch runs this many between two such turns, and the child process repeats this many at once. */
  sliceStatements: 100,
  /** Further writes of one replica wait. This is half of what its cluster accepts by default. */
  proposedMax: 32_768,
  proposedBytesMax: 32 * MIB,
  /** This many waiting writes learn of their timeouts in one turn of the event loop. */
  timeoutsPerTurn: 32,
} as const;

assert(
  TRANSACTION_LIMITS.leaseMs > 4 * TRANSACTION_LIMITS.renewMs,
  'a lease survives late renewals',
);

/** Limits that follow from the heap, or from the container's memory if that is less. */
export const MEMORY_LIMITS = {
  /** For each of these: what a transaction keeps, waiting reads, waiting writes, a query's result. */
  share: 0.5,
  /** A waiting call counts for this much, besides its parameters. */
  callBytes: 4 * KIB,
  /** So many calls may wait in any case. */
  waitingMin: 65_536,
  /** A result counts for this much for each row, and for this many times the size of its values. */
  rowBytes: 200,
  resultCopies: 4,
} as const;

/** Limits of a replica's files. They may differ between replicas. */
export const FILE_LIMITS = {
  /** A chunk of a snapshot or an import. The cluster would split a larger snapshot chunk. */
  chunkBytesMax: 255 * KIB,
  /** A snapshot reads this much at once, because each read costs a turn of a busy event loop. */
  readBytes: 2 * MIB,
  /** Growth of the WAL at which a checkpoint begins. */
  checkpointAfterBytes: 16 * MIB,
  /** Writes pause for the end of a checkpoint when this much is left, or after this many copies. */
  pausedCopyBytes: 1 * MIB,
  copiesMax: 4,
  /** Writes also pause when they are this far ahead of a checkpoint. */
  backlogBytesMax: 64 * MIB,
  /** The end of a checkpoint waits this long for readers. */
  checkpointBusyMs: 20,
  /** A larger WAL file is truncated when it restarts. */
  walKeptBytes: 64 * MIB,
  /** One restart frees at most this much, because writes wait for the file system meanwhile. */
  walFreedBytes: 64 * MIB,
  /** A snapshot is abandoned when the WAL exceeds both this and the size of the database. */
  pinnedWalBytesMax: 2048 * MIB,
  threadIdleMs: 30_000,
} as const;

/** The pace of a replica's own commands. */
export const NODE_LIMITS = {
  /** The default of `retention.entriesKept`: high, so that bytes bound the log. */
  entriesKept: 5_000_000,
  /** An `openDatabase` that still has no leader after this long says why it waits. */
  leaderlessWarningMs: 5000,
  /** Checks take this share of the leader's time, and are at least this far apart. */
  checkShare: 0.01,
  checkGapMsMin: 50,
  /** A check's duration includes any time for which the process was suspended. */
  checkGapMsMax: 2000,
  /** The interval between full comparisons of the replicas, after a write and when idle. */
  passGapMs: 1000,
  idlePassGapMs: 3_600_000,
  /** How long a transaction waits for a member that has not announced its functions. */
  announcementMsMax: 2000,
  /** Above this many announcements, those of former members are deleted. */
  announcementsKept: 64,
  importChunksInFlight: 8,
  importHeartbeatMs: 1000,
  /** The replica that has imported a file looks for later writes to it, at growing intervals. */
  importedCheckMs: 1000,
  importedCheckMsMax: 60_000,
  /** Another replica takes over an import that has been silent for this long. */
  importSilenceMsMax: 5000,
  /** How long a replica that lacks the file waits for another to begin the import. */
  importBeginMsMax: 30_000,
} as const;

assert(FILE_LIMITS.readBytes % (64 * KIB) === 0, 'a read has whole pages of any size');
assert(FILE_LIMITS.checkpointAfterBytes < FILE_LIMITS.walKeptBytes, 'a usual WAL is reused');
assert(
  NODE_LIMITS.importSilenceMsMax > 2 * NODE_LIMITS.importHeartbeatMs,
  'an import survives a late heartbeat',
);

/** The relay of the outbox. */
export const OUTBOX_LIMITS = {
  /** One read ends after this many rows, or once their values have this many characters. */
  batchRowsMax: 256,
  batchLength: 256 * KIB,
  /** The pause after a failure, and the head start of the database's leader. */
  retryMs: 250,
  /** Rows are marked this long after their relay, so that many share a write. */
  markMs: 1000,
  /** A marked row stays this long, because a backup saves the queues before the database. */
  keptMs: 3_600_000,
  expiryCheckMs: 60_000,
  /** A running backup extends that time this often. */
  renewMs: 600_000,
  /** Failures are reported once they have lasted this long, and then this often. */
  stuckMs: 3000,
  reportMs: 60_000,
} as const;

assert(OUTBOX_LIMITS.keptMs > 4 * OUTBOX_LIMITS.renewMs, 'rows survive a failed renewal');
