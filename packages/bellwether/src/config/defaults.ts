import { DEFAULT_TIMING } from '@bellwether/cluster';
import type { LogSettings } from '../common/log/logger.ts';
import type { MetricsConfig, TimingConfig } from '../node/node-config.ts';
import { SERVER_LIMITS } from '../zookeeper/limits.ts';
import type { AuditConfig, LimitsConfig, SessionConfig } from '../zookeeper/server-config.ts';

export const CLUSTER_ID_DEFAULT = 'bellwether';

export const SESSION_DEFAULT: SessionConfig = { timeoutMsMin: 1_000, timeoutMsMax: 60_000 };

/** 60 connections from one address is ZooKeeper's default too. */
export const LIMITS_DEFAULT: LimitsConfig = {
  connectionsPerAddressMax: 60,
  connectionsMax: 20_000,
  frameBytesMax: SERVER_LIMITS.frameBytesMax,
  outstandingMax: SERVER_LIMITS.outstandingMax,
  watchesPerSessionMax: SERVER_LIMITS.watchesPerSessionMax,
  memoryQuotaBytes: undefined,
  quotas: 'reported',
  containerCheckMs: SERVER_LIMITS.containerCheckMs,
  containerNeverUsedMsMax: 0,
};

/** Defined by the cluster package. */
export const TIMING_DEFAULT: TimingConfig = DEFAULT_TIMING;

/**
 * ZooKeeper's default plus the words that our commands use. The others reveal too much without a
 * login.
 */
export const FOUR_LETTER_WORDS_DEFAULT: readonly string[] = ['fovr', 'hlth', 'srvr', 'view'];

/** Up to `process`, these are the defaults of ZooKeeper's Prometheus provider. */
export const METRICS_DEFAULT: MetricsConfig = {
  address: undefined,
  port: 7000,
  prefix: '',
  process: 'included',
  groupsMax: 100,
  otherGroups: 'basic',
};

/** The sizes in ZooKeeper's sample audit log configuration. */
export const AUDIT_DEFAULT: Omit<AuditConfig, 'file'> = {
  format: 'text',
  fileBytesMax: 10_000_000,
  filesKept: 10,
  events: [],
};

export { DIGEST_DEFAULT } from '../zookeeper/connections/digest-scheme.ts';

export const LOG_DEFAULT: LogSettings = { level: 'info', format: 'text' };

/** Loopback, because the admin server's reports need no login. */
export const ADMIN_ADDRESS_DEFAULT = '127.0.0.1';
