import { realTime } from '@bellwether/basics';
import type { WatchEvent, WatchStream, ZnodeEvent } from '@bellwether/client';
import { chunksOf, type QueueStore } from './queue-store.ts';
import { INDEXED_FOLDERS, QueueIndex } from './queue-index.ts';

/** Names that are indexed in one turn of the event loop. */
const SLICE_LENGTH = 10_000;

export interface WatchListener {
  /** The index has changed, or must be loaded again. */
  onChange(): void;
  onDeleted(folder: string, name: string): void;
}

/**
 * Keeps the index of a queue current, with one listing and a recursive watch. A server sends events
 * before later replies, so the index shows at least what any reply has shown.
 */
export class QueueWatch {
  readonly #store: QueueStore;
  readonly #listener: WatchListener;
  #stream: WatchStream | undefined;
  #index: QueueIndex | undefined;
  /** The events since the start of the listing in progress. */
  #backlog: ZnodeEvent[] | undefined;

  constructor(store: QueueStore, listener: WatchListener) {
    this.#store = store;
    this.#listener = listener;
  }

  /** Undefined until `load` has succeeded, and after events may have been missed. */
  get index(): QueueIndex | undefined {
    this.#index?.keys.settle();
    return this.#index;
  }

  /** For one caller at a time. */
  async load(): Promise<void> {
    this.#stream ??= this.#subscribe();
    await Promise.all([this.#stream.ready, this.#store.open()]);
    const backlog: ZnodeEvent[] = [];
    this.#backlog = backlog;
    try {
      const index = await this.#list();
      if (this.#backlog !== backlog) return;
      for (const event of backlog) this.#apply(index, event);
      this.#index = index;
    } finally {
      this.#backlog = undefined;
    }
  }

  discard(): void {
    this.#index = undefined;
    this.#backlog = undefined;
    this.#listener.onChange();
  }

  close(): void {
    this.#stream?.close();
  }

  #subscribe(): WatchStream {
    const stream = this.#store.client.watch(this.#store.path, { recursive: true });
    const onEnd = (): void => {
      this.#stream = undefined;
      this.discard();
    };
    stream.forward((event) => this.#onEvent(event)).then(onEnd, onEnd);
    return stream;
  }

  async #list(): Promise<QueueIndex> {
    const index = new QueueIndex();
    // Most folders are empty, which one request shows. The backlog has what enters them afterwards.
    const znodes = await this.#store.read(INDEXED_FOLDERS);
    const folders = INDEXED_FOLDERS.filter((_, at) => (znodes[at]?.stat.numChildren ?? 0) > 0);
    const lists = await Promise.all(folders.map((folder) => this.#store.list(folder)));
    for (const [at, folder] of folders.entries()) {
      for (const names of chunksOf(lists[at]!, SLICE_LENGTH)) {
        for (const name of names) index.update(folder, name, 'add');
        if (names.length < SLICE_LENGTH) continue;
        await new Promise<void>((resolve) => void realTime.setImmediate(resolve));
      }
    }
    return index;
  }

  #onEvent(event: WatchEvent): void {
    if (event.type === 'gap') return this.discard();
    if (event.type !== 'created' && event.type !== 'deleted') return;
    if (this.#index === undefined) return void this.#backlog?.push(event);
    this.#apply(this.#index, event);
    this.#listener.onChange();
  }

  #apply(index: QueueIndex, { type, path }: ZnodeEvent): void {
    const start = this.#store.path.length + 1;
    const slash = path.lastIndexOf('/');
    const [folder, name] = [path.slice(start, slash), path.slice(slash + 1)];
    index.update(folder, name, type === 'created' ? 'add' : 'delete');
    if (type === 'deleted') this.#listener.onDeleted(folder, name);
  }
}
