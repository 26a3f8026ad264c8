import type { Stat } from '@bellwether/protocol';
import type { Client } from '../../client.ts';
import { isClientError, type ClientError } from '../../errors.ts';
import type { DataAndStat } from '../../operations/results.ts';
import { parentOf } from '../../paths.ts';
import { isTransient, pause, retry } from './retry.ts';

/** After this many consecutive version conflicts, writers back off for a random time. */
const COLLISIONS_BEFORE_PAUSE = 3;
const PAUSE_MS_MAX = 50;

/** Reads a znode, or returns null if it does not exist. */
export function readOrNull(
  client: Client,
  path: string,
  signal: AbortSignal,
): Promise<DataAndStat | null> {
  const read = async (): Promise<DataAndStat | null> => {
    try {
      return await client.getData(path, { signal });
    } catch (error) {
      if (isClientError(error, 'noNode')) return null;
      throw error;
    }
  };
  return retry(client, read, signal);
}

/**
 * Performs a read-modify-write, retrying on version conflicts. Creates the znode if it is missing.
 *
 * After a lost reply it checks the version. If that is unchanged, the write was not applied and is
 * retried. Otherwise the writer cannot be determined, and the `indeterminate` error is rethrown.
 */
export async function updateData(
  client: Client,
  path: string,
  change: (before: Buffer | undefined) => Uint8Array | string,
  signal: AbortSignal,
): Promise<Stat> {
  for (let collisions = 0; ; collisions++) {
    const before = await readOrNull(client, path, signal);
    const after = change(before?.data);
    try {
      if (before === null) return await createData(client, path, after, signal);
      const { version } = before.stat;
      return await client.setData(path, after, { version, signal });
    } catch (error) {
      if (isClientError(error, 'badVersion', 'noNode', 'nodeExists')) {
        const delayMs = client.runtime.random() * PAUSE_MS_MAX;
        if (collisions >= COLLISIONS_BEFORE_PAUSE) await pause(client, signal, delayMs);
      } else if (!isTransient(error)) {
        throw error;
      } else {
        await assertUnchanged(client, path, before?.stat, error as ClientError, signal);
      }
    }
  }
}

async function createData(
  client: Client,
  path: string,
  data: Uint8Array | string,
  signal: AbortSignal,
): Promise<Stat> {
  await client.ensurePath(parentOf(path), { signal });
  return (await client.create(path, data, { signal })).stat;
}

/** Throws the error when the write may have happened. */
async function assertUnchanged(
  client: Client,
  path: string,
  before: Stat | undefined,
  error: ClientError,
  signal: AbortSignal,
): Promise<void> {
  await pause(client, signal);
  if (!error.indeterminate) return;
  let now: DataAndStat | null;
  try {
    await retry(client, () => client.sync(path, { signal }), signal);
    now = await readOrNull(client, path, signal);
  } catch {
    throw error;
  }
  const isSame = now?.stat.version === before?.version && now?.stat.czxid === before?.czxid;
  if (!isSame) throw error;
}
