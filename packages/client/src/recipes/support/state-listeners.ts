import { callSafely } from '../../call-safely.ts';
import type { Client } from '../../client.ts';
import type { ConnectionState } from '../../session/session.ts';

type Listener = (state: ConnectionState) => void;

const shared = new WeakMap<Client, { readonly all: Set<Listener>; readonly notify: Listener }>();

/**
 * Listens for a client's `state`, and returns a function that stops. The callers share one
 * listener, because an emitter takes linear time to remove one of thousands.
 */
export function onState(client: Client, listener: Listener): () => void {
  const { all, notify } = shared.get(client) ?? share(client);
  if (all.size === 0) client.on('state', notify);
  all.add(listener);
  return () => void (all.delete(listener) && all.size === 0 && client.off('state', notify));
}

function share(client: Client) {
  const all = new Set<Listener>();
  const notify: Listener = (state) => {
    for (const listener of Array.from(all)) callSafely(() => listener(state));
  };
  shared.set(client, { all, notify });
  return { all, notify };
}
