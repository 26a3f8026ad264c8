import { ClusterError, isClusterError } from '@bellwether/cluster';
import type { Application } from '../application.ts';
import type { Outbox } from '../outbox/puts.ts';
import type { Request } from './messages.ts';

const NO_RELAY =
  "a script's put cannot join a transaction, because the replica that serves it has a release " +
  'without that feature: upgrade the replicas first';

/** A script only writes rows. The replicas relay them, also after the script has ended. */
export function remoteOutbox(
  ask: (request: Request) => Promise<unknown>,
  app: Application,
  database: string,
): Outbox {
  let hasRelay = false;
  return {
    app,
    database,
    flush: (queue) => ask({ type: 'outbox', queue }),
    async checkRelay() {
      if (hasRelay) return;
      await ask({ type: 'outbox' }).catch((error: unknown) => {
        if (!isClusterError(error, 'VERSION_NOT_SUPPORTED')) throw error;
        throw new ClusterError('VERSION_NOT_SUPPORTED', NO_RELAY);
      });
      hasRelay = true;
    },
  };
}
