import * as fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { CommandContext, CommitContext, DurableStateMachine } from '@bellwether/cluster';
import { type DatabaseFacts, PRIVATE_FILE } from '@bellwether/cluster/internal';
import { isDiskFull, isShortage, unlessGone } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import type { Outcome } from './folder-state.ts';
import { decode } from './operations.ts';
import { Store } from './store.ts';

/** The name of the application's group. */
export const FOLDER_GROUP = 'data';

/** Only informs the readers of the history, and is never flushed. */
const APPLIED_FILE = 'applied';

/** The replicated folders, as a state machine. A command is an encoded list of operations. */
export class FolderMachine implements DurableStateMachine<Uint8Array, Outcome> {
  readonly durable = true;
  /** Called with each store that becomes current, also after a repair. */
  onOpened: (store: Store) => void = () => undefined;
  #store: Store | undefined;
  #applied: number | undefined;
  #problem: string | undefined;

  readonly databaseFacts: DatabaseFacts = {
    problem: () => this.#problem,
    bytes: () => this.#store?.tree.bytes ?? 0,
    schema: () => undefined,
    engine: () => 'a folder',
    describeCheck: () => undefined,
    isImporting: () => this.#store?.tree.childrenOf('').every(this.#isUnpublished) ?? true,
    isBlank: () => this.#store?.tree.size === 0,
  };

  /** Undefined while it is closed. */
  get store(): Store | undefined {
    return this.#store;
  }

  get needsCommit(): boolean {
    return this.#store!.unwrittenBytes >= FOLDER_LIMITS.unsentBytesMax;
  }

  async open(directory: string): Promise<number> {
    const store = (this.#store = await Store.open(directory));
    this.#applied = fs.openSync(join(directory, APPLIED_FILE), 'w', PRIVATE_FILE.mode);
    this.onOpened(store);
    return store.tree.position.index;
  }

  apply(command: Uint8Array, { index }: CommandContext): Outcome {
    const store = this.#store!;
    if (store.damage !== undefined) throw store.damage;
    return store.execute(command, index);
  }

  /** Each outcome has the digest, and a verification relies on one particular command. */
  shouldCompare(): boolean {
    return true;
  }

  /** A full disk is waited for here, because reopening would go back to the last checkpoint. */
  async commit(index: number, context?: CommitContext): Promise<void> {
    const store = this.#store!;
    store.tree.position = { ...store.tree.position, index };
    for (;;) {
      try {
        store.write();
        this.#problem = undefined;
        return this.#noteApplied(index);
      } catch (error) {
        if (context === undefined || !isShortage(error)) throw error;
        this.#problem = isDiskFull(error)
          ? 'the disk of the state directory is full'
          : 'the process has too many open files';
        await delay(FOLDER_LIMITS.retryMs, undefined, { signal: context.signal });
      }
    }
  }

  flush(): Promise<void> {
    const { damage } = this.#store!;
    return damage === undefined ? this.#store!.checkpoint() : Promise.reject(damage);
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return this.#store!.snapshot();
  }

  async restore(chunks: AsyncIterable<Uint8Array>, directory: string): Promise<void> {
    const store = await Store.open(directory);
    try {
      for await (const chunk of chunks) {
        for (const operation of decode(chunk)) store.apply(operation);
        store.write();
      }
      await store.checkpoint();
    } finally {
      await store.close();
    }
  }

  hasLostFiles(): boolean {
    return this.#store!.hasLostFiles;
  }

  async close(): Promise<void> {
    const store = this.#store;
    if (this.#applied !== undefined) fs.closeSync(this.#applied);
    this.#store = this.#applied = undefined;
    // It only shortens the next start.
    await store?.checkpoint().catch(() => undefined);
    await store?.close();
  }

  readonly #isUnpublished = (path: string): boolean =>
    this.#store?.tree.published(path) === undefined;

  #noteApplied(index: number): void {
    try {
      fs.writeSync(this.#applied!, `${index}`.padEnd(16), 0);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
    }
  }
}

/** The latest entry that the replica with this state has applied, if that is known. */
export function appliedIndexOf(directory: string): number | undefined {
  return (
    Number(unlessGone(() => fs.readFileSync(join(directory, APPLIED_FILE), 'latin1'))) || undefined
  );
}
