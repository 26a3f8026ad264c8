import { isOff } from '../booleans.ts';
import { hasEffect, SECURITY_KEYS } from './zoo-security.ts';

/** Keys that have the same meaning here; zoo-cfg.ts reads them. */
export const USED: readonly string[] = [
  'dataDir',
  'dataLogDir',
  'clientPort',
  'clientPortAddress',
  'tickTime',
  'syncLimit',
  'minSessionTimeout',
  'maxSessionTimeout',
  'maxClientCnxns',
  'maxCnxns',
  'jute.maxbuffer',
  'globalOutstandingLimit',
  'enforceQuota',
  'znode.container.checkIntervalMs',
  'znode.container.maxNeverUsedIntervalMs',
  'readonlymode.enabled',
  'standaloneEnabled',
  'admin.enableServer',
  'admin.serverPort',
  'admin.serverAddress',
  'admin.commandURL',
  '4lw.commands.whitelist',
  'audit.enable',
  'metricsProvider.exportJvmInfo',
  'metricsProvider.groupsMax',
  'metricsProvider.httpHost',
  'metricsProvider.httpPort',
  'metricsProvider.otherGroups',
  'metricsProvider.prefix',
  'quorumListenOnAllIPs',
  'reconfigEnabled',
  'dynamicConfigFile',
  // ZooKeeper writes this key into the dynamic configuration file.
  'version',
  // Bellwether's own keys. ZooKeeper ignores them, so one file works for both.
  'bellwether.backups.directory',
  'bellwether.backups.everyMs',
  'bellwether.backups.keep',
  'bellwether.healthAddress',
  'bellwether.healthPort',
  'bellwether.history.ageMsMax',
  'bellwether.history.bytesMax',
  'bellwether.linearizablePort',
  'bellwether.memoryQuotaBytes',
  'bellwether.placement',
  'bellwether.reads',
  'bellwether.removeDeadAfterMs',
  'bellwether.replaceDeadAfterMs',
  'bellwether.retention.entriesKept',
  'bellwether.retention.segmentBytes',
  'bellwether.retention.snapshotAfterBytes',
  'bellwether.scrub.bytesPerSecond',
  'bellwether.scrub.intervalMs',
  'bellwether.selfRepair',
  'bellwether.witness',
  'bellwether.spread',
  'bellwether.zone',
];

/**
 * Keys that Bellwether does not need, grouped by the reason. A trailing dot or underscore marks a
 * prefix.
 */
export const UNNEEDED: readonly string[] = [
  // Metrics are rendered on request.
  'metricsProvider.',
  // Snapshots and log files are managed automatically.
  'autopurge.',
  'snapCount',
  'snapSizeLimitInKb',
  'txnLogSizeLimitInKb',
  'preAllocSize',
  'commitLogCount',
  'snapshot.',
  'snapshotSizeFactor',
  'forceSnapshotSync',
  'syncEnabled',
  'fsync.',
  'digest.enabled',
  'serializeLastProcessedZxid.enabled',
  'closeSessionTxn.enabled',
  // Followers catch up at their own pace, and heartbeats detect failures.
  'initLimit',
  'connectToLearnerMasterLimit',
  'cnxTimeout',
  'quorumCnxnTimeoutMs',
  'leader.',
  'maxTimeToWaitForEpoch',
  'leaderConnectDelayDuringRetryMs',
  'learner.',
  'follower.',
  'quorum.cnxn.',
  'observer.',
  'observerMaster.',
  'observerMasterPort',
  'tcpKeepAlive',
  // There is one election algorithm, and it needs no port.
  'electionAlg',
  'electionPortBindRetry',
  'fastleader.',
  'peerType',
  'multiAddress.',
  // Queues, buffers and threads have their own limits.
  'connection_throttle_',
  'request_throttle_',
  'request_throttler.',
  'request_stale_',
  'throttled_op_wait_time',
  'largeRequestMaxBytes',
  'largeRequestThreshold',
  'nio.',
  'netty.',
  'globalOutstandingLimitBytes',
  'znode.container.maxPerMinute',
  'clientPortListenBacklog',
  'commitProcessor.',
  'flushDelay',
  'maxBatchSize',
  'maxWriteQueuePollTime',
  'watchManagerName',
  'watcherClean',
  'maxInProcessingDeadWatchers',
  'bitHashCacheSize',
  'maxResponseCacheSize',
  'maxGetChildrenResponseCacheSize',
  'intBufferStartingSizeBytes',
  'serverCnxnFactory',
  'clientTcpKeepAlive',
  'sessionTrackerType',
  'disableAutoWatchReset',
  'request.timeout',
  // These features are always on, or do not exist.
  'extendedTypesEnabled',
  'emulate353TTLNodes',
  'localSessionsEnabled',
  'localSessionsUpgradingEnabled',
  'traceFile',
  'jvm.pause.',
  'jmx.',
  'pathStats.',
  'messageTracker.',
  'admin.',
  'enableEagerACLCheck',
];

interface Unsupported {
  readonly instead: string;
  /** True for values that ask for what Bellwether does anyway. */
  readonly isMet?: (value: string) => boolean;
}

const isOn = (value: string): boolean => !isOff(value);
const NO_METRICS = 'metrics are available from mntr and the Prometheus provider';

/** Unsupported keys that would change behaviour, and what happens instead. */
export const UNSUPPORTED: Readonly<Record<string, Unsupported>> = {
  leaderServes: { instead: 'the leader serves clients too', isMet: isOn },
  forceSync: { instead: 'every write is flushed before it is acknowledged', isMet: isOn },
  skipACL: { instead: 'access control lists are always checked', isMet: isOff },
  'audit.impl.class': {
    instead: 'the audit log is written to a file, in ZooKeeper’s format',
    isMet: (value) => /\.(Slf4j|Log4j)AuditLogger$/.test(value),
  },
  'db.autocreate': { instead: 'a node with an empty dataDir starts as a new node', isMet: isOn },
  'datadir.autocreate': { instead: 'a missing dataDir is created', isMet: isOn },
  oraclePath: { instead: 'a majority of the voters decides, or bellwether.witness between two' },
  'metricsProvider.className': {
    instead: NO_METRICS,
    isMet: (value) => /\.(Default|Null|Prometheus)MetricsProvider$/.test(value),
  },
};

const NUMBERED = /^(server|group|weight)\.\d+$/i;

export function isServerKey(key: string): boolean {
  return /^server\.\d+$/.test(key);
}

export function isGroupKey(key: string): boolean {
  return /^(group|weight)\.\d+$/.test(key);
}

/** The entry of `names` that equals `key` or is a prefix of it. */
export function familyOf(key: string, names: readonly string[]): string | undefined {
  return names.find((name) => name === key || (isFamily(name) && key.startsWith(name)));
}

/** True if a JVM property is treated like the same key in `zoo.cfg`. */
export function isSupportedProperty(key: string): boolean {
  return USED.includes(key) || hasEffect(key);
}

const isFamily = (name: string): boolean => /[._]$/.test(name);

const ALL = [...USED, ...UNNEEDED, ...Object.keys(UNSUPPORTED), ...Object.keys(SECURITY_KEYS)];

/** Candidates for "did you mean": all full keys, and common examples of the prefixes. */
export const ZOO_KEYS: readonly string[] = [
  ...ALL.filter((key) => !isFamily(key)),
  'server.1',
  'group.1',
  'weight.1',
  'autopurge.snapRetainCount',
  'autopurge.purgeInterval',
];

/**
 * Corrects a key's capitalization, and strips the system property prefix. Other keys are returned
 * unchanged.
 */
export function canonicalKey(key: string): string {
  if (familyOf(key, ALL) !== undefined) return key;
  const name = key.replace(/^zookeeper\./i, '');
  if (NUMBERED.test(name)) return name.toLowerCase();
  if (familyOf(name, ALL) !== undefined) return name;
  return ZOO_KEYS.find((known) => known.toLowerCase() === name.toLowerCase()) ?? key;
}
