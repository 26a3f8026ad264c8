import { Client, isClientError, type Servers } from '@bellwether/client';
import type { Logger } from '../common/log/logger.ts';
import type { Backend } from './backend.ts';
import type { ReplicaIdentity } from '../objects/context.ts';
import { holdTimesOf } from '../objects/hold-times.ts';
import { HOST_PROCESS } from './process/host-process.ts';
import type { AppSettings } from './options.ts';

/** The interval at which a process repeats why it is waiting. */
const REPORT_MS = 10_000;

/** Connects to Bellwether or ZooKeeper servers. @throws ClientError as `Client.connect` */
export async function connectToServers(
  servers: Servers,
  settings: AppSettings,
  replica: ReplicaIdentity,
  log: Logger,
): Promise<Backend> {
  const { client: options, signal, startWaitMs = Infinity } = settings;
  const sessionTimeoutMs = holdTimesOf(settings).paceMs;
  const waits = startWaitMs === Infinity;
  const client = waits
    ? await Client.connect(servers, { ...options, sessionTimeoutMs, signal })
    : new Client(servers, { ...options, sessionTimeoutMs });
  return {
    client,
    joining: waits ? undefined : untilConnected(client, log),
    replica,
    process: HOST_PROCESS,
    connectPatiently: (timeoutMs) =>
      new Client(servers, { ...options, sessionTimeoutMs: timeoutMs }),
    hasServers: true,
    get problem() {
      return client.state === 'connected' ? undefined : `the client is ${client.state}`;
    },
    onError: undefined,
    close: () => client.close(),
  };
}

/** Outlasts an outage of any length, but not a refused certificate or login. */
async function untilConnected(client: Client, log: Logger): Promise<void> {
  for (;;) {
    try {
      return await client.connected({ timeoutMs: REPORT_MS });
    } catch (error) {
      if (!isClientError(error, 'cannotConnect') || error.tlsFailure !== undefined) throw error;
      log.warn(`waiting for the servers: ${error.message}`);
    }
  }
}
