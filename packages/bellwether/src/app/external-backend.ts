import { Client, type Servers } from '@bellwether/client';
import type { Backend } from './backend.ts';
import type { ReplicaIdentity } from '../objects/context.ts';
import { CrashSigns } from './process/crash-signs.ts';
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
    signs: new CrashSigns(client),
    hasServers: true,
    get problem() {
      return client.state === 'connected' ? undefined : `the client is ${client.state}`;
    },
    onError: undefined,
    close: () => client.close(),
  };
}
