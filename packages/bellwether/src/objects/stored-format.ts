import { type Client, isClientError } from '@bellwether/client';
import { retry } from '@bellwether/client/internal';
import { isClusterError } from '@bellwether/cluster';
import { APP_FORMAT, checkAppFormat } from './app-format.ts';
import type { AppContext } from './context.ts';

/** Creates the root, and numbers it if it is empty. @throws ClusterError newerFormat */
export function openRoot(client: Client, path: string): Promise<void> {
  return retry(client, async () => {
    await client.ensurePath(path);
    const [, { data, stat }] = await Promise.all([client.sync(path), client.getData(path)]);
    if (data.length > 0) return checkAppFormat({ path, data });
    const record = JSON.stringify({ format: APP_FORMAT });
    await client.setData(path, record, { version: stat.version }).catch(async (error: unknown) => {
      // An ACL or a quota may refuse the write, and an empty root means the same.
      if (isClientError(error, 'badVersion')) await openRoot(client, path);
    });
  });
}

/** Checks again in each new session, because a restore ends all of them. */
export function watchFormat(context: AppContext, onUnknown: (error: Error) => void): void {
  const { client, root: path } = context;
  const check = (): void =>
    void retry(client, () => client.getData(path))
      .then(({ data }) => checkAppFormat({ path, data }))
      .catch((error: unknown) => isClusterError(error, 'newerFormat') && onUnknown(error));
  client.on('connected', check);
  context.onClose(() => void client.off('connected', check));
}
