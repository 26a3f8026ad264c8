import { Cluster, isClusterError } from 'bellwether';
import { Client, ClientError } from 'bellwether/client';
import { Lock } from 'bellwether/recipes';
import * as testing from 'bellwether/testing';

test('loads every entry point, with its types', async () => {
  // @ts-expect-error the options are required
  const error: unknown = await Cluster.start({}).catch((caught: unknown) => caught);
  expect(isClusterError(error, 'BAD_OPTIONS')).toBe(true);
  await expect(Client.connect('')).rejects.toBeInstanceOf(ClientError);
  const lockOf = (client: Client): Lock => new Lock(client, '/lock');
  expect([lockOf.length, Lock.name]).toEqual([1, 'Lock']);
  expect(Object.keys(testing)).not.toEqual([]);
});
