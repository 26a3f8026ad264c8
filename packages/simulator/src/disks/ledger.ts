import type { CommandContext, DurableStateMachine, StateMachine } from '@bellwether/cluster';
import { StateDirectory } from '@bellwether/cluster/testing';
import type { LogIndex } from '@bellwether/raft';
import type { File } from '@bellwether/storage';
import type { FaultyFileSystem } from '@bellwether/storage/testing';
import { DATA_DIRECTORY } from '../node/disk.ts';
import { NO_WRITE, type WriteId } from './write-tree.ts';

/** A ledger's view of the run's WriteTree. */
export interface LedgerWatch {
  after(parent: WriteId, index: LogIndex, text: string): WriteId;
  onState(state: WriteId): void;
  onOpened(state: WriteId, index: LogIndex): void;
}

const encode = (...numbers: number[]): Uint8Array =>
  new Uint8Array(Float64Array.from(numbers).buffer);
const decode = (bytes: Uint8Array): Float64Array => new Float64Array(new Uint8Array(bytes).buffer);

/** A state machine whose state names all its writes. */
export class Ledger {
  state: WriteId = NO_WRITE;
  protected readonly watch: LedgerWatch;

  constructor(watch: LedgerWatch) {
    this.watch = watch;
  }

  apply(command: Uint8Array, { index }: CommandContext): void {
    this.become(this.watch.after(this.state, index, Buffer.from(command).toString().trim()));
  }

  snapshot(): Uint8Array[] {
    return [encode(this.state)];
  }

  protected become(state: WriteId): void {
    this.state = state;
    this.watch.onState(state);
  }
}

export class MemoryLedger extends Ledger implements StateMachine {
  restore(): ReturnType<StateMachine['restore']> {
    return { write: (chunk) => this.become(decode(chunk)[0]!), end: () => undefined };
  }
}

/** Keeps its state in one sector, which a power cut may reset to that of the last flush. */
export class DurableLedger extends Ledger implements DurableStateMachine {
  readonly durable = true;
  readonly #files: LedgerFiles;
  readonly #pause: () => Promise<void>;
  #file: File | undefined;

  /** @param pause lets time pass, as real I/O does */
  constructor(watch: LedgerWatch, files: LedgerFiles, pause: () => Promise<void>) {
    super(watch);
    this.#files = files;
    this.#pause = pause;
  }

  async open(): Promise<LogIndex> {
    await this.#pause();
    const bytes = encode(0, NO_WRITE);
    this.#file = this.#files.open();
    this.#file.read(bytes, 0);
    const [index = 0, state = NO_WRITE] = decode(bytes);
    this.state = state;
    this.watch.onOpened(state, index);
    return index;
  }

  commit(index: LogIndex): void {
    this.#file?.write(encode(index, this.state), 0);
  }

  async flush(): Promise<void> {
    await this.#pause();
    this.#file?.sync();
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) {
      await this.#pause();
      this.become(decode(chunk)[0]!);
      const file = this.#files.open();
      file.write(encode(0, this.state), 0);
      file.close();
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}

/** The directory of a durable state, as two files on a simulated disk. */
export class LedgerFiles extends StateDirectory {
  readonly #disk: FaultyFileSystem;
  readonly #state: string;
  readonly #marker: string;

  constructor(disk: FaultyFileSystem, group: number) {
    super(DATA_DIRECTORY, group);
    this.#disk = disk;
    this.#state = `${DATA_DIRECTORY}/ledger-${group}`;
    this.#marker = `${this.#state}.restoring`;
  }

  override get isIncomplete(): boolean {
    return this.#disk.identify(this.#marker) !== undefined;
  }

  open(path = this.#state): File {
    this.#disk.makeDirectory(DATA_DIRECTORY);
    const file = this.#disk.open(path, this.#disk.identify(path) ? 'readWrite' : 'create');
    this.#disk.syncDirectory(DATA_DIRECTORY);
    return file;
  }

  override onOpened(): void {}

  /** Writing a state back needs a real disk. A deleted one is found missing at the next start. */
  override isLost(): boolean {
    return false;
  }

  override async create(): Promise<void> {}

  override async flushFiles(): Promise<void> {}

  override async clear(): Promise<void> {
    this.open(this.#marker).close();
    this.#remove(this.#state);
  }

  override async complete(): Promise<void> {
    this.#remove(this.#marker);
  }

  override async setAside(): Promise<string> {
    this.#remove(this.#state);
    return 'nowhere';
  }

  #remove(path: string): void {
    if (this.#disk.identify(path) === undefined) return;
    this.#disk.remove(path);
    this.#disk.syncDirectory(DATA_DIRECTORY);
  }
}
