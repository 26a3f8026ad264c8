import { onceAborted } from '@bellwether/basics';
import type { AppContext, LocalTreeOf } from '../context.ts';

export interface ChangeListener {
  /** A znode below the watched one may have changed. Must not read the tree. */
  onChange(path: string): void;
  /** Changes may have been missed. */
  onGap(): void;
  onError(error: unknown): void;
}

/** Reports the changes below `path` until the signal aborts. Resolves when that has begun. */
export async function followChanges(
  { client, localTree }: AppContext,
  path: string,
  listener: ChangeListener,
  signal: AbortSignal,
): Promise<void> {
  if (localTree !== undefined) return followTree(client, localTree, path, listener, signal);
  const stream = client.watch(path, { recursive: true, signal });
  await stream.ready;
  stream
    .forward((event) => (event.type === 'gap' ? listener.onGap() : listener.onChange(event.path)))
    .catch((error: unknown) => listener.onError(error));
}

/** A new connection may lead to another server, or to a tree that was replaced without events. */
function followTree(
  client: AppContext['client'],
  localTree: LocalTreeOf,
  path: string,
  listener: ChangeListener,
  signal: AbortSignal,
): void {
  const prefix = `${path}/`;
  const observe = (): (() => void) | undefined =>
    localTree(client)?.observe((changed) => {
      if (changed.startsWith(prefix)) listener.onChange(changed);
    });
  let stop = observe();
  const onState = (): void => {
    stop?.();
    stop = observe();
    if (stop !== undefined) listener.onGap();
  };
  client.on('state', onState);
  onceAborted(signal, () => {
    client.off('state', onState);
    stop?.();
  });
}
