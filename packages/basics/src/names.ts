import { isIP, type LookupFunction, type Socket } from 'node:net';
import { lookUpAddresses } from './name-servers.ts';
import { clearTimer, setTimer, type Timer } from './timers.ts';

/** How long a look-up may take when the last answer is known. */
const PATIENCE_MS = 250;
const NAMES_MAX = 1_000;

/** The addresses of a name, in any order. */
export type Lookup = (host: string) => Promise<readonly string[]>;

/**
 * Looks names up each time, since their addresses change, and remembers the answers. When the first
 * name server is down, each answer takes 5 s and more: whoever dials again and again gets what was
 * said last, and what is said now the next time.
 */
export class AddressBook {
  readonly #lookup: Lookup;
  readonly #known = new Map<string, readonly string[]>();
  /** A name is asked for once at a time. */
  readonly #asked = new Map<string, Promise<readonly string[]>>();

  constructor(lookup: Lookup = lookUpAddresses) {
    this.#lookup = lookup;
  }

  /** Rejects when the name servers know nothing, and never did. */
  find(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return Promise.resolve([host]);
    const asked = this.#asked.get(host) ?? this.#ask(host);
    const known = this.#known.get(host);
    if (known === undefined) return asked;
    return new Promise((resolve) => {
      const timer = setTimer(() => resolve(known), PATIENCE_MS);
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

/** The names that this process has looked up: a second look-up need not wait. */
export const names = new AddressBook();

/**
 * An address book as the `lookup` option of `connect` in `node:net`.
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

/** Looks hosts up before a request with a time limit. Never rejects: a dial reports the failure. */
export async function prepareNames(hosts: readonly string[]): Promise<void> {
  await Promise.allSettled(hosts.map((host) => names.find(host)));
}

/**
 * Calls back when a socket takes longer than it may. The time begins when its name was looked up: how
 * long the name servers take says nothing about the other side.
 *
 * @param host that the socket connects to
 * @returns ends it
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
