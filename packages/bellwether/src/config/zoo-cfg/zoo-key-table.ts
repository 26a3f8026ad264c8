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
  'metricsProvider.httpHost',
  'metricsProvider.httpPort',
  'metricsProvider.prefix',
  'quorumListenOnAllIPs',
  'reconfigEnabled',
  'dynamicConfigFile',
  // ZooKeeper writes it into that file.
  'version',
  // Ours: ZooKeeper passes over them, so that one file does for both.
  'bellwether.backups.directory',
  'bellwether.backups.everyMs',
  'bellwether.backups.keep',
  'bellwether.firstElection',
  'bellwether.healthAddress',
  'bellwether.healthPort',
  'bellwether.history.ageMsMax',
  'bellwether.history.bytesMax',
  'bellwether.linearizablePort',
  'bellwether.reads',
  'bellwether.removeDeadAfterMs',
  'bellwether.replaceDeadAfterMs',
  'bellwether.retention.entriesKept',
  'bellwether.retention.segmentBytes',
  'bellwether.retention.snapshotAfterBytes',
  'bellwether.scrub.bytesPerSecond',
  'bellwether.scrub.intervalMs',
  'bellwether.selfRepair',
  'bellwether.spread',
  'bellwether.zone',
];

/** Keys that nobody misses, by what takes their place. One that ends with a dot or an underscore stands for a family. */
export const NEEDLESS: readonly string[] = [
  // Values are written when somebody asks for them.
  'metricsProvider.',
  // Snapshots and the log are looked after by themselves.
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
  // Followers catch up at their own pace, and failures are found by heartbeats.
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
  // There is one election, and it needs no port.
  'electionAlg',
  'electionPortBindRetry',
  'fastleader.',
  'peerType',
  'multiAddress.',
  // Queues, buffers and threads have limits of their own.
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
  // Nothing has to be switched on for them, or there is nothing to switch.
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

interface Missed {
  readonly instead: string;
  /** Values that ask for what there is anyway. */
  readonly isMet?: (value: string) => boolean;
}

const isOn = (value: string): boolean => !isOff(value);
const NO_METRICS = 'metrics are told by mntr, and to Prometheus by its own provider';

/** Keys whose effect will be missed by whoever wrote them, and what happens instead. */
export const MISSED: Readonly<Record<string, Missed>> = {
  leaderServes: { instead: 'the leader serves clients too', isMet: isOn },
  forceSync: { instead: 'every write is flushed before it is acknowledged', isMet: isOn },
  skipACL: { instead: 'access control lists are always checked', isMet: isOff },
  'audit.impl.class': {
    instead: 'the audit log is written to a file, in ZooKeeper’s form',
    isMet: (value) => /\.(Slf4j|Log4j)AuditLogger$/.test(value),
  },
  'db.autocreate': { instead: 'an empty dataDir is that of a new node', isMet: isOn },
  'datadir.autocreate': { instead: 'a missing dataDir is made', isMet: isOn },
  oraclePath: { instead: 'a majority of the voters decides' },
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

/** The one of `names` that is this key, or the family that it belongs to. */
export function familyOf(key: string, names: readonly string[]): string | undefined {
  return names.find((name) => name === key || (isFamily(name) && key.startsWith(name)));
}

/** Whether a property of ZooKeeper's JVM has a say here: it counts as if the `zoo.cfg` had it. */
export function isMeantFor(key: string): boolean {
  return USED.includes(key) || hasEffect(key);
}

const isFamily = (name: string): boolean => /[._]$/.test(name);

const ALL = [...USED, ...NEEDLESS, ...Object.keys(MISSED), ...Object.keys(SECURITY_KEYS)];

/** All that can be written and meant, one of each family that people know. */
export const ZOO_KEYS: readonly string[] = [
  ...ALL.filter((key) => !isFamily(key)),
  'server.1',
  'group.1',
  'weight.1',
  'autopurge.snapRetainCount',
  'autopurge.purgeInterval',
];

/**
 * The key that is meant by one in another case, or with the name that it has as a property of Java. What is
 * known already, or not known at all, stays as it is.
 */
export function meantKey(key: string): string {
  if (familyOf(key, ALL) !== undefined) return key;
  const name = key.replace(/^zookeeper\./i, '');
  if (NUMBERED.test(name)) return name.toLowerCase();
  if (familyOf(name, ALL) !== undefined) return name;
  return ZOO_KEYS.find((known) => known.toLowerCase() === name.toLowerCase()) ?? key;
}
