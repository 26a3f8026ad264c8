import { createHash } from 'node:crypto';
import { type Address, type Client, Unavailable } from './application.ts';

/** Uploads take these sizes by turns. None has one byte, because PHP takes "0" for no data. */
const UPLOAD_BYTES = [
  70_001, 2, 1_048_576, 4_096, 300_007, 65_536, 3_000_017, 12_345, 512, 99_999, 8_193,
];
const VALUE_BYTES = 100;

const bytesOf = (seed: string, outputLength: number): Buffer =>
  createHash('shake256', { outputLength }).update(seed).digest();

const valueOf = (key: string): string => bytesOf(key, VALUE_BYTES).toString('hex');

const fileOf = (serial: number): Buffer =>
  bytesOf(`file ${serial}`, UPLOAD_BYTES[serial % UPLOAD_BYTES.length]!);

/** Makes writes and uploads, and remembers those that the program has acknowledged. */
export class Ledger {
  readonly #client: Client;
  readonly #keys: string[] = [];
  /** The program's names, by serial number. */
  readonly #files = new Map<number, string>();
  readonly #sent = { writes: 0, uploads: 0 };
  readonly #removed = { writes: 0, uploads: 0 };

  constructor(client: Client) {
    this.#client = client;
  }

  get writes(): number {
    return this.#removed.writes + this.#keys.length;
  }

  get uploads(): number {
    return this.#removed.uploads + this.#files.size;
  }

  async write(via: Address): Promise<void> {
    const key = `note-${(this.#sent.writes += 1)}`;
    await this.#client.write(via, key, valueOf(key));
    this.#keys.push(key);
  }

  async upload(via: Address): Promise<void> {
    const serial = (this.#sent.uploads += 1);
    this.#files.set(serial, await this.#client.upload(via, `file-${serial}`, fileOf(serial)));
  }

  /** Deletes all but the latest writes and uploads. They are forgotten even if that fails. */
  async prune(via: Address, kept: { writes: number; uploads: number }): Promise<void> {
    const keys = this.#keys.splice(0, Math.max(0, this.#keys.length - kept.writes));
    const files = [...this.#files].slice(0, -kept.uploads);
    for (const [serial] of files) this.#files.delete(serial);
    this.#removed.writes += keys.length;
    this.#removed.uploads += files.length;
    await this.#client.remove!(
      via,
      keys,
      files.map(([, name]) => name),
    );
  }

  /** Describes what was acknowledged before this call, and is missing or different. */
  async findLost(via: Address): Promise<readonly string[]> {
    const [keys, files] = [[...this.#keys], [...this.#files]];
    const values = await this.#client.readAll(via);
    const lost = keys
      .filter((key) => values.get(key) !== valueOf(key))
      .map((key) => `${key} is ${values.has(key) ? 'different' : 'missing'}`);
    for (const [serial, name] of files) {
      const fault = await this.#faultOf(via, name, fileOf(serial));
      if (fault !== undefined) lost.push(`file-${serial} ${fault}`);
    }
    return lost;
  }

  async #faultOf(via: Address, name: string, expected: Buffer): Promise<string | undefined> {
    try {
      const found = await this.#client.download(via, name);
      if (found.equals(expected)) return undefined;
      return `is different, with ${found.length} of ${expected.length} bytes`;
    } catch (error) {
      if (error instanceof Unavailable) throw error;
      return `is missing: ${(error as Error).message}`;
    }
  }
}
