import { DEFAULT_TIMING } from '@bellwether/cluster';
import type { LogSettings } from '../common/log/logger.ts';
import type { BackupsConfig, MetricsConfig, TimingConfig } from '../node/node-config.ts';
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
  quotas: 'reported',
  containerCheckMs: SERVER_LIMITS.containerCheckMs,
  containerNeverUsedMsMax: 0,
};

/** Decided in one place, by the runtime. */
export const TIMING_DEFAULT: TimingConfig = DEFAULT_TIMING;

/**
 * As ZooKeeper, and what the command line asks: the others tell more than a stranger should know.
 */
export const FOUR_LETTER_WORDS_DEFAULT: readonly string[] = ['fovr', 'hlth', 'srvr', 'view'];

/** As ZooKeeper's provider. */
export const METRICS_DEFAULT: MetricsConfig = {
  address: undefined,
  port: 7000,
  prefix: '',
  process: 'included',
};

/** As much as ZooKeeper's sample of an audit log keeps. */
export const AUDIT_DEFAULT: Omit<AuditConfig, 'file'> = {
  format: 'text',
  fileBytesMax: 10_000_000,
  filesKept: 10,
  events: [],
};

const DAY_MS = 86_400_000;

export const BACKUPS_DEFAULT: Omit<BackupsConfig, 'directory'> = { everyMs: DAY_MS, keep: 7 };

export { DIGEST_DEFAULT } from '../zookeeper/connections/digest-scheme.ts';

export const LOG_DEFAULT: LogSettings = { level: 'info', format: 'text' };

/** It tells much and asks for no password: only this machine, unless more is asked for. */
export const ADMIN_ADDRESS_DEFAULT = '127.0.0.1';
