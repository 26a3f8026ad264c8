import { PORT_MAX } from '../../common/addresses.ts';
import { READ_GUARANTEES, type ServerConfig } from '../../zookeeper/server-config.ts';
import type { Findings } from '../findings.ts';
import type { ZooSettings } from './zoo-settings.ts';

/** ZooKeeper has no linearizable reads, so the keys are our own. */
export function readZooReads(
  settings: ZooSettings,
  findings: Findings,
): Pick<ServerConfig, 'reads' | 'linearizablePort'> {
  const linearizablePort = settings.whole('bellwether.linearizablePort', 1, PORT_MAX);
  const given = settings.text('bellwether.reads');
  const reads = READ_GUARANTEES.find((known) => known === given?.value.toLowerCase());
  if (given !== undefined && reads === undefined) {
    const advice = `it must be one of ${READ_GUARANTEES.join(', ')}`;
    findings.error(given.place, `bellwether.reads is "${given.value}"`, advice);
  }
  return { reads, linearizablePort };
}
