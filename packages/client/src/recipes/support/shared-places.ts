/*
 * The callers of one client that wait for the same thing share their places in its queue. One that
 * gives up frees the last place, and the others move forward.
 *
 * Otherwise a queue that grows faster than it is served would serve nobody: each caller would become
 * first only when the znode of the one before it is gone, which takes longer than it has left.
 */
import { whenAborted } from '../../abort-listeners.ts';
import type { Client } from '../../client.ts';

interface Pending<T> {
  readonly cancel: AbortController;
  readonly result: Promise<T>;
}

interface Line<T> {
  /** Both in order of arrival, and of the same length. */
  readonly places: Pending<T>[];
  readonly callers: ((result: Promise<T>) => void)[];
}

const remove = <T>(list: T[], item: T): boolean => {
  const at = list.indexOf(item);
  return at >= 0 && list.splice(at, 1).length > 0;
};

export class SharedPlaces<T> {
  readonly #lines = new WeakMap<Client, Map<string, Line<T>>>();

  /**
   * @param key equal for callers to which any of the places is as good as another
   * @param wait takes a new place, and leaves it when its signal aborts
   */
  wait(
    client: Client,
    key: string,
    signal: AbortSignal,
    wait: (signal: AbortSignal) => Promise<T>,
  ) {
    const lines = this.#lines.get(client) ?? new Map<string, Line<T>>();
    const line = lines.get(key) ?? { places: [], callers: [] };
    this.#lines.set(client, lines.set(key, line));
    const { places, callers } = line;
    return new Promise<T>((resolve) => {
      const cancel = new AbortController();
      const place = { cancel, result: wait(cancel.signal) };
      let stopListening = (): void => undefined;
      const caller = (result: Promise<T>): void => {
        stopListening();
        if (places.length === 0) lines.delete(key);
        resolve(result);
      };
      const onEnded = (): void => void (remove(places, place) && callers.shift()!(place.result));
      places.push(place);
      callers.push(caller);
      place.result.then(onEnded, onEnded);
      stopListening = whenAborted(signal, () => {
        remove(callers, caller);
        const last = places.pop()!;
        caller(last.result);
        last.cancel.abort(signal.reason);
      });
    });
  }
}
