import {
  ADMIN_PATH_DEFAULT,
  ADMIN_PORT_DEFAULT,
  isHost,
  PORT_MAX,
} from '../../common/addresses.ts';
import type { AdminConfig, TimingConfig } from '../../node/node-config.ts';
import { SERVER_LIMITS } from '../../zookeeper/limits.ts';
import type { LimitsConfig } from '../../zookeeper/server-config.ts';
import { ADMIN_ADDRESS_DEFAULT, LIMITS_DEFAULT, TIMING_DEFAULT } from '../defaults.ts';
import type { Findings } from '../findings.ts';
import { CONTAINER_CHECK_MS_MIN, isAdminPath } from '../value-rules.ts';
import type { ZooSettings } from './zoo-settings.ts';

const INT_MAX = 2 ** 31 - 1;

/** Reads the limits. Where ZooKeeper's 0 or -1 means "no limit", Bellwether's default applies. */
export function readZooLimits(settings: ZooSettings): LimitsConfig {
  return {
    ...LIMITS_DEFAULT,
    connectionsPerAddressMax:
      settings.whole('maxClientCnxns', 0, INT_MAX) ?? LIMITS_DEFAULT.connectionsPerAddressMax,
    connectionsMax: settings.whole('maxCnxns', 0, INT_MAX) || LIMITS_DEFAULT.connectionsMax,
    frameBytesMax:
      settings.bytes('jute.maxbuffer', 1_024, SERVER_LIMITS.frameBytesMaxMax) ??
      LIMITS_DEFAULT.frameBytesMax,
    outstandingMax: readOutstandingMax(settings),
    containerCheckMs:
      settings.whole('znode.container.checkIntervalMs', CONTAINER_CHECK_MS_MIN, INT_MAX) ??
      LIMITS_DEFAULT.containerCheckMs,
    containerNeverUsedMsMax:
      settings.whole('znode.container.maxNeverUsedIntervalMs', 0, INT_MAX) ??
      LIMITS_DEFAULT.containerNeverUsedMsMax,
    memoryQuotaBytes: settings.whole('bellwether.memoryQuotaBytes', 0, Number.MAX_SAFE_INTEGER),
    quotas: settings.switch('enforceQuota') === true ? 'enforced' : 'reported',
  };
}

/** Must exceed the per-connection limit, or one connection could block all others. */
function readOutstandingMax(settings: ZooSettings): number {
  const wanted = settings.whole('globalOutstandingLimit', 1, INT_MAX);
  if (wanted === undefined) return LIMITS_DEFAULT.outstandingMax;
  return Math.max(wanted, SERVER_LIMITS.outstandingPerConnectionMax + 1);
}

export function readZooReadOnly(settings: ZooSettings): 'refused' | 'served' {
  return settings.switch('readonlymode.enabled') === true ? 'served' : 'refused';
}

/**
 * ZooKeeper starts its admin server by default. Its reports need no login, so here it must be
 * enabled explicitly, by its switch or its port.
 */
export function readZooAdmin(settings: ZooSettings, findings: Findings): AdminConfig | undefined {
  const port = settings.whole('admin.serverPort', 0, PORT_MAX);
  const isOn = settings.switch('admin.enableServer') ?? port !== undefined;
  if (!isOn) return undefined;
  const address = settings.text('admin.serverAddress');
  if (address !== undefined && !isHost(address.value)) {
    const what = `admin.serverAddress is "${address.value}"`;
    findings.error(address.place, what, 'it must be a host name or an IP address');
  }
  const path = settings.text('admin.commandURL');
  if (path !== undefined && !isAdminPath(path.value)) {
    const what = `admin.commandURL is "${path.value}"`;
    findings.error(path.place, what, 'it must be a path like /commands');
  }
  const names = readAdminNames(settings, findings);
  const snapshot = settings.switch('admin.snapshot.enabled');
  const restore = settings.switch('admin.restore.enabled');
  return {
    address: address?.value ?? ADMIN_ADDRESS_DEFAULT,
    port: port ?? ADMIN_PORT_DEFAULT,
    commandPath: path?.value ?? ADMIN_PATH_DEFAULT,
    changes: 'local',
    ...(names !== undefined && { names }),
    ...(snapshot !== undefined && { snapshot: snapshot ? 'anywhere' : 'nowhere' }),
    ...(restore !== undefined && { restore: restore ? 'anywhere' : 'nowhere' }),
  };
}

/** `admin.names` is Bellwether's own key; ZooKeeper ignores it. */
function readAdminNames(settings: ZooSettings, findings: Findings): readonly string[] | undefined {
  const text = settings.text('admin.names');
  if (text === undefined) return undefined;
  const names = text.value.split(/[\s,]+/).filter((name) => name !== '');
  if (!names.every((name) => isHost(name))) {
    const advice = 'it must be host names without ports, separated by commas';
    findings.error(text.place, `admin.names is "${text.value}"`, advice);
  }
  return names;
}

/**
 * tickTime x syncLimit in ZooKeeper's sample file: the time after which a follower abandons a
 * silent leader.
 */
const CUSTOMARY_MS = 2_000 * 5;
const FACTOR_MAX = 20;

/**
 * ZooKeeper abandons a silent leader after `syncLimit` x `tickTime`. Bellwether's timeout is
 * adaptive, so only its upper bound and the election timeout are scaled, by the ratio to the
 * customary value. Shorter times have no effect.
 *
 * @param tickTimeMs ZooKeeper's tickTime, unrelated to Bellwether's tick
 */
export function readZooTiming(settings: ZooSettings, tickTimeMs: number): TimingConfig {
  const limit = settings.whole('syncLimit', 1, INT_MAX);
  if (limit === undefined) return TIMING_DEFAULT;
  const factor = Math.min(FACTOR_MAX, Math.max(1, (limit * tickTimeMs) / CUSTOMARY_MS));
  const { silenceMsMax, electionTicksMin } = TIMING_DEFAULT;
  return {
    ...TIMING_DEFAULT,
    silenceMsMax: Math.round(silenceMsMax * factor),
    electionTicksMin: Math.round(electionTicksMin * factor),
  };
}
