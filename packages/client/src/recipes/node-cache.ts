import type { Client } from '../client.ts';
import { isClientError } from '../errors.ts';
import { checkNoOptions, type NoOptions } from '../arguments.ts';
import type { DataAndStat } from '../operations/results.ts';
import type { Alarm } from './support/alarm.ts';
import { Follower } from './support/follower.ts';

/**
 * A cache of one znode. Its value is null while the znode does not exist.
 *
 * Guarantees: each value is one that the znode really had, and is newer than the previous one.
 * Changes in quick succession may be seen as one. Uses one watch.
 *
 * While the client is suspended, the value may be stale. It is read again after a reconnect or in a
 * new session.
 */
export class NodeCache extends Follower<DataAndStat | null> {
  constructor(client: Client, path: string, options?: NoOptions) {
    checkNoOptions(options);
    super(client, (alarm) => readNode(client, path, alarm));
  }
}

/** Reads the znode and watches its data, or its creation if it does not exist. */
async function readNode(
  client: Client,
  path: string,
  { watch }: Alarm,
): Promise<DataAndStat | null> {
  for (;;) {
    try {
      return await client.getData(path, watch);
    } catch (error) {
      if (!isClientError(error, 'noNode')) throw error;
    }
    if ((await client.exists(path, watch)) === null) return null;
  }
}
