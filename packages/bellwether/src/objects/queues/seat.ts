import { isClientError } from '@bellwether/client';
import { Alarm, Hold, prepareHold, retry } from '@bellwether/client/internal';
import { EPHEMERAL } from './steps.ts';
import type { QueueScope } from './scope.ts';

/**
 * A process's registration as a consumer of one queue. Its items are in the same session, so one
 * hold tells for all of them whether they may have been lost.
 */
export interface Seat {
  /** In `workers`. Never used twice. */
  readonly name: string;
  readonly hold: Hold;
  readonly sessionNumber: number;
}

/** Returns undefined if the session has ended meanwhile. */
export async function takeSeat({ store }: QueueScope): Promise<Seat | undefined> {
  const { client } = store;
  const name = client.runtime.uuid().slice(-12);
  const path = store.pathOf(`workers/${name}`);
  await store.open();
  const stat = await retry(client, async () => {
    try {
      return (await client.create(path, null, EPHEMERAL)).stat;
    } catch (error) {
      if (isClientError(error, 'nodeExists')) return client.exists(path);
      throw error;
    }
  });
  await prepareHold(client);
  if (stat === null || !client.owns(stat)) return undefined;
  const { sessionNumber } = client;
  // The queue's watch reports the znode's deletion, so the hold needs none.
  const hold = new Hold(client, { path, czxid: stat.czxid, sessionNumber }, new Alarm(), 'holdOn');
  return { name, hold, sessionNumber };
}
