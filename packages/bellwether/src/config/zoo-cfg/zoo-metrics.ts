import { GROUP_LIMITS } from '@bellwether/cluster/internal';
import { isHost, PORT_MAX } from '../../common/addresses.ts';
import type { MetricsConfig } from '../../node/node-config.ts';
import { METRICS_DEFAULT } from '../defaults.ts';
import type { Findings } from '../findings.ts';
import type { Property } from '../properties.ts';
import { METRICS_PREFIX, OTHER_GROUPS_MODES, PREFIX_ERROR } from '../value-rules.ts';
import type { ZooSettings } from './zoo-settings.ts';

const PROVIDER = /\.PrometheusMetricsProvider$/;
const HTTP_ONLY = 'metrics are served only over HTTP';

/**
 * Keys that `readZooMetrics` reports itself, because their effect depends on values or other keys.
 */
export const isOfPrometheus = ({ key, value }: Pick<Property, 'key' | 'value'>): boolean =>
  key === 'metricsProvider.httpsPort' ||
  (key === 'metricsProvider.className' && PROVIDER.test(value));

/** As in ZooKeeper, the port is opened if the Prometheus provider is configured. */
export function readZooMetrics(
  settings: ZooSettings,
  findings: Findings,
): MetricsConfig | undefined {
  const provider = settings.text('metricsProvider.className');
  if (provider === undefined || !PROVIDER.test(provider.value)) return undefined;
  const address = settings.text('metricsProvider.httpHost');
  if (address !== undefined && !isHost(address.value)) {
    const what = `metricsProvider.httpHost is "${address.value}"`;
    findings.error(address.place, what, 'it must be a host name or an IP address');
  }
  const port = settings.whole('metricsProvider.httpPort', 0, PORT_MAX);
  reportSecurePort(settings, findings, port);
  const prefix = settings.text('metricsProvider.prefix');
  if (prefix !== undefined && !METRICS_PREFIX.test(prefix.value)) {
    const what = `metricsProvider.prefix is "${prefix.value}"`;
    findings.error(prefix.place, what, `it must be ${PREFIX_ERROR}`);
  }
  const exportsProcess = settings.switch('metricsProvider.exportJvmInfo') !== false;
  const groupsMax = settings.whole('metricsProvider.groupsMax', 0, GROUP_LIMITS.groupsMax);
  const otherGroups = settings.choice('metricsProvider.otherGroups', OTHER_GROUPS_MODES);
  return {
    address: address?.value,
    port: port ?? METRICS_DEFAULT.port,
    prefix: prefix?.value ?? METRICS_DEFAULT.prefix,
    process: exportsProcess ? 'included' : 'excluded',
    groupsMax: groupsMax ?? METRICS_DEFAULT.groupsMax,
    otherGroups: otherGroups ?? METRICS_DEFAULT.otherGroups,
  };
}

/** A user who asks for HTTPS only must not silently get a plaintext port. */
function reportSecurePort(
  settings: ZooSettings,
  findings: Findings,
  port: number | undefined,
): void {
  const secure = settings.property('metricsProvider.httpsPort');
  if (secure === undefined) return;
  const what = `metricsProvider.httpsPort is ${secure.value}`;
  if (port === undefined) {
    findings.error(secure.place, what, `${HTTP_ONLY}: set metricsProvider.httpPort instead`);
  } else findings.warn(secure.place, what, `${HTTP_ONLY}, on metricsProvider.httpPort`);
}
