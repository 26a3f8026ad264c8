import { retry, withDeadline } from '@bellwether/client/internal';
import { ClusterError, MaterialWatch, requireNodeJs } from '@bellwether/cluster/internal';
import type { Logger } from '../../../common/log/logger.ts';
import type { Backend } from '../../backend.ts';
import type { ReplicaIdentity } from '../../../objects/context.ts';
import { HOST_PROCESS } from '../../process/host-process.ts';
import { SCRIPT_LIMITS } from '../limits.ts';
import type { ScriptSettings } from '../options.ts';
import { scriptsMarkOf } from '../mark.ts';
import { remoteBackups } from './remote-backups.ts';
import { RemoteGroups } from './remote-groups.ts';
import { Replicas } from './replicas.ts';
import { findReplica } from './search.ts';
import { sessionClient } from './session-client.ts';

/** Resolves when the script has a session. @throws ClusterError as `connectToCluster` */
export async function connectToReplicas(
  settings: ScriptSettings,
  replica: ReplicaIdentity,
  log: Logger,
): Promise<Backend> {
  requireNodeJs('connectToCluster without `servers`');
  const { signal, connectTimeoutMs = SCRIPT_LIMITS.connectMs } = settings;
  const replicas = new Replicas({ ...settings, connectTimeoutMs, warn: (text) => log.warn(text) });
  const first = await findReplica(replicas, { service: 'session', sessionId: 0 }, signal);
  first.socket.destroy();
  // The replicas pace their session reports by their own timeout. Without a disk, they also wait
  // no longer than that before they restart the cluster and hand out its locks again.
  const { sessionTimeoutMs: ofReplicas, isDurable } = first.welcome;
  const connect = (timeoutMs: number) =>
    sessionClient(replicas, first, {
      // A replica shares its event loop with the program, and leaving fails the writes in flight.
      failoverTimeoutMs: ofReplicas / 2,
      ...settings.client,
      sessionTimeoutMs: timeoutMs,
    });
  const client = connect(ofReplicas);
  try {
    await withDeadline(client.runtime, { signal, timeoutMs: connectTimeoutMs }, async (within) => {
      await client.connected({ signal: within });
      if (isDurable) return;
      const path = scriptsMarkOf(settings.name);
      await retry(client, () => client.ensurePath(path, { signal: within }), within);
    });
  } catch (cause) {
    await client.close();
    const message = `the replicas of "${settings.name}" gave no session: ${(cause as Error).message}`;
    throw new ClusterError(signal?.aborted ? 'ABORTED' : 'UNREACHABLE', message, { cause });
  }
  const groups = new RemoteGroups(replicas);
  const expiry = settings.tls && new MaterialWatch(settings.tls.material, (text) => log.warn(text));
  return {
    client,
    replica,
    groups,
    lacksDisk: first.welcome.lacksDisk === true && settings.isMemoryChosen !== true,
    process: HOST_PROCESS,
    connectPatiently: (timeoutMs) => (isDurable ? connect(timeoutMs) : undefined),
    backups: remoteBackups(groups.admin),
    get problem() {
      return client.state === 'connected'
        ? undefined
        : 'this script has no connection to a replica';
    },
    onError: undefined,
    renewCertificates(material) {
      replicas.renewCertificates(material);
      expiry?.renew(material);
    },
    async close() {
      expiry?.close();
      await groups.close();
      await client.close();
    },
  };
}
