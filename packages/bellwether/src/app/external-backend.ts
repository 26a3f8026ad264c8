import { Client, type Servers } from '@bellwether/client';
import type { Backend } from './backend.ts';
import type { ReplicaIdentity } from '../objects/context.ts';
import { HOST_PROCESS } from './process/host-process.ts';
import type { AppSettings } from './options.ts';

/** Connects to Bellwether or ZooKeeper servers. @throws ClientError as `Client.connect` */
export async function connectToServers(
  servers: Servers,
  { client: options, sessionTimeoutMs, signal }: AppSettings,
  replica: ReplicaIdentity,
): Promise<Backend> {
  const client = await Client.connect(servers, { ...options, sessionTimeoutMs, signal });
  return {
    client,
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
