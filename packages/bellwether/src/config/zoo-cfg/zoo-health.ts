import { isHost, type ListenConfig, PORT_MAX } from '../../common/addresses.ts';
import type { Findings } from '../findings.ts';
import type { ZooSettings } from './zoo-settings.ts';

/** ZooKeeper has no such port, so its keys are our own. */
export function readZooHealth(settings: ZooSettings, findings: Findings): ListenConfig | undefined {
  const port = settings.whole('bellwether.healthPort', 0, PORT_MAX);
  const address = settings.text('bellwether.healthAddress');
  if (address !== undefined && !isHost(address.value)) {
    const what = `bellwether.healthAddress is "${address.value}"`;
    findings.error(address.place, what, 'it must be a host name or an IP address');
  }
  if (port !== undefined) return { address: address?.value, port };
  if (address !== undefined && settings.property('bellwether.healthPort') === undefined) {
    const what = 'bellwether.healthAddress has no effect';
    findings.warn(address.place, what, 'add bellwether.healthPort');
  }
  return undefined;
}
