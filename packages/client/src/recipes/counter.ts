import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { ClientError } from '../errors.ts';
import { checkOptions } from '../arguments.ts';
import { waitFor, waitForChange, type WaitOptions } from './support/wait.ts';
import { readOrNull, updateData } from './support/versioned.ts';

const INT_MIN = -0x8000_0000;
const INT_MAX = 0x7fff_ffff;
const INT_BYTES = 4;
const LONG_BYTES = 8;

/** The library whose counter encoding is used. */
export type CounterLayout = 'kazoo' | 'curator' | 'curatorAtomicLong';

/** The options of a counter. */
export interface CounterOptions {
  /**
   * The encoding: `kazoo` uses decimal digits, `curator` 4 bytes (SharedCount), and
   * `curatorAtomicLong` 8 bytes (DistributedAtomicLong). Values must be safe JavaScript integers.
   * Default: `kazoo`.
   */
  readonly layout?: CounterLayout;
}
const OPTIONS: KnownOptions<CounterOptions> = { layout: ['kazoo', 'curator', 'curatorAtomicLong'] };

/**
 * A shared counter.
 *
 * Guarantees: each `add` that resolves is counted exactly once and returns the value right after
 * it. If the reply to a write is lost and its outcome cannot be determined, `add` rejects with
 * `indeterminate`; retrying may then count twice.
 *
 * Operations wait while the client is suspended, and run in the new session if the session is lost.
 */
export class Counter {
  readonly #client: Client;
  readonly #path: string;
  readonly #layout: CounterLayout;

  /** @param path the counter's znode, created by the first change; until then the value is 0 */
  constructor(client: Client, path: string, options: CounterOptions = NO_OPTIONS) {
    checkOptions(options, OPTIONS);
    this.#client = client;
    this.#path = path;
    this.#layout = options.layout ?? 'kazoo';
  }

  /** Reads the value from the connected server, which may lag behind the leader. */
  value(options: WaitOptions = NO_OPTIONS): Promise<number> {
    const path = this.#path;
    const read = async (signal: AbortSignal): Promise<number> => {
      const found = await readOrNull(this.#client, path, signal);
      return this.#decode(found?.data);
    };
    return waitFor(this.#client, options, read, { path });
  }

  /** Adds `delta` and resolves with the new value. */
  async add(delta = 1, options: WaitOptions = NO_OPTIONS): Promise<number> {
    let after = 0;
    await this.#update((before) => (after = this.#decode(before) + delta), options);
    return after;
  }

  /** Sets the value unconditionally. */
  async set(value: number, options: WaitOptions = NO_OPTIONS): Promise<void> {
    await this.#update(() => value, options);
  }

  #update(change: (before: Buffer | undefined) => number, options: WaitOptions): Promise<unknown> {
    const encoded = (before: Buffer | undefined): Uint8Array | string =>
      this.#encode(change(before));
    return waitForChange(this.#client, options, (signal) =>
      updateData(this.#client, this.#path, encoded, signal),
    );
  }

  #decode(data: Buffer | undefined): number {
    if (data === undefined || data.length === 0) return 0;
    const value = this.#read(data);
    if (Number.isSafeInteger(value)) return value;
    throw this.#problem(`does not hold a number: ${JSON.stringify(data.toString())}`);
  }

  #encode(value: number): Uint8Array | string {
    if (!Number.isSafeInteger(value)) throw this.#problem(`cannot hold ${value}`);
    if (this.#layout === 'kazoo') return String(value);
    const isLong = this.#layout === 'curatorAtomicLong';
    const bytes = Buffer.alloc(isLong ? LONG_BYTES : INT_BYTES);
    if (isLong) {
      bytes.writeBigInt64BE(BigInt(value));
    } else {
      if (value < INT_MIN || value > INT_MAX) throw this.#problem(`cannot hold ${value}`);
      bytes.writeInt32BE(value);
    }
    return bytes;
  }

  #read(data: Buffer): number {
    if (this.#layout === 'kazoo') return Number(data.toString());
    if (this.#layout === 'curator') return data.length === INT_BYTES ? data.readInt32BE() : NaN;
    return data.length === LONG_BYTES ? Number(data.readBigInt64BE()) : NaN;
  }

  #problem(what: string): ClientError {
    return new ClientError('badArguments', { path: this.#path, message: `${this.#path} ${what}` });
  }
}
