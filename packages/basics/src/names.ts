import { isIP, type LookupFunction, type Socket } from 'node:net';
import { lookUpAddresses } from './name-servers.ts';
import { clearTimer, setTimer, type Timer } from './timers.ts';

/** Time to wait for a lookup before falling back to the cached answer. */
const FALLBACK_AFTER_MS = 250;
const NAMES_MAX = 1_000;

/** The addresses of a name, in any order. */
export type Lookup = (host: string) => Promise<readonly string[]>;

/**
 * Resolves names on every use, because addresses change, and caches the answers as a fallback. If
 * the first DNS server is down, each lookup takes 5 s or more. A caller that redials then gets the
 * cached answer now and the fresh one next time.
 */
export class AddressBook {
  readonly #lookup: Lookup;
  readonly #known = new Map<string, readonly string[]>();
  /** Lookups in progress, at most one per name. */
  readonly #asked = new Map<string, Promise<readonly string[]>>();

  constructor(lookup: Lookup = lookUpAddresses) {
    this.#lookup = lookup;
  }

  /** Rejects only if the lookup fails and nothing is cached. */
  find(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return Promise.resolve([host]);
    const asked = this.#asked.get(host) ?? this.#ask(host);
    const known = this.#known.get(host);
    if (known === undefined) return asked;
    return new Promise((resolve) => {
      const timer = setTimer(() => resolve(known), FALLBACK_AFTER_MS);
      const onAnswer = (addresses: readonly string[]): void => {
        clearTimer(timer);
        resolve(addresses);
      };
      asked.then(onAnswer, () => onAnswer(known));
    });
  }

  #ask(host: string): Promise<readonly string[]> {
    const asked = this.#lookup(host).then((addresses) => {
      if (this.#known.size >= NAMES_MAX) this.#known.clear();
      this.#known.set(host, addresses);
      return addresses;
    });
    this.#asked.set(host, asked);
    const end = (): void => void this.#asked.delete(host);
    asked.then(end, end);
    return asked;
  }
}

/** The process-wide address book. */
export const names = new AddressBook();

/**
 * Adapts an address book to the `lookup` option of `connect` in `node:net`.
 *
 * @param turn rotates the addresses: one of several may accept connections for another service
 */
export function lookupIn(book: AddressBook, turn = 0): LookupFunction {
  const answer = async (
    ...[host, { all }, callback]: Parameters<LookupFunction>
  ): Promise<void> => {
    let found: readonly string[];
    try {
      found = await book.find(host);
    } catch (error) {
      return callback(error as Error, []);
    }
    const at = turn % found.length;
    const turned = [...found.slice(at), ...found.slice(0, at)];
    const addresses = turned.map((address) => ({ address, family: isIP(address) }));
    const [first] = addresses;
    if (all === true) callback(null, addresses);
    else callback(null, first?.address ?? '', first?.family);
  };
  return (...request) => void answer(...request);
}

/** Resolves hosts ahead of a request with a timeout. Never rejects: the dial reports failures. */
export async function prepareNames(hosts: readonly string[]): Promise<void> {
  await Promise.allSettled(hosts.map((host) => names.find(host)));
}

/**
 * Calls `onLate` after a timeout that starts once the socket's host is resolved, because DNS
 * latency says nothing about the remote side.
 *
 * @returns a function that cancels the timeout
 */
export function limitTime(
  socket: Socket,
  host: string,
  timeoutMs: number,
  onLate: () => void,
): () => void {
  let timer: Timer;
  const begin = (): void => void (timer = setTimer(onLate, timeoutMs));
  if (isIP(host) === 0) socket.once('lookup', begin);
  else begin();
  return () => {
    socket.off('lookup', begin);
    clearTimer(timer);
  };
}
