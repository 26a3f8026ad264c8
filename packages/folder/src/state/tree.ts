import { crc32 } from 'node:zlib';
import { assert } from '../assert.ts';
import { BLOCK_BYTES, FOLDER_LIMITS } from '../limits.ts';
import { parentOf, PathMap } from '../paths.ts';
import { replay } from './edit.ts';
import { blocksOf, changedBlocks, type Entry, sumOf } from './entry.ts';
import type { Operation, Position } from './operations.ts';

/** A state that later operations do not change. */
export interface Frozen {
  readonly entries: readonly Entry[];
  /** They rebuild it. The first `publish` ends the published state. */
  operations(): Generator<Operation>;
}

/**
 * The entries of all folders. Edits change a draft, so that a change of any size can arrive in many
 * commands and still reach a successor whole or not at all.
 */
export class Tree {
  position: Position = { index: 0, token: 0, session: 0, sequence: 0 };
  /** The version of the program's data in the published state. */
  version = 0;
  /** Of the draft. Equal states have equal digests. */
  digest = 0;
  bytes = 0;
  files = 0;
  /** Receives the paths that have changed in the published state. */
  onPublished: (paths: Iterable<string>) => void = () => undefined;
  readonly #draft = new PathMap<Entry>();
  /** The published entries that the draft has changed. */
  readonly #before = new Map<string, Entry | undefined>();

  get size(): number {
    return this.#draft.all.size;
  }

  get draft(): ReadonlyMap<string, Entry> {
    return this.#draft.all;
  }

  get(path: string): Entry | undefined {
    return this.#draft.get(path);
  }

  published(path: string): Entry | undefined {
    return this.#before.has(path) ? this.#before.get(path) : this.#draft.get(path);
  }

  hasChildren(path: string): boolean {
    return this.#draft.hasChildren(path);
  }

  /** In the draft. The children of '' are the folders. */
  childrenOf(path: string): readonly string[] {
    return this.#draft.childrenOf(path);
  }

  /** Those of the draft, and the published ones. */
  *paths(): Generator<string> {
    yield* this.#draft.all.keys();
    yield* this.#before.keys();
  }

  *entries(): Generator<Entry> {
    yield* this.#draft.all.values();
    for (const entry of this.#before.values()) if (entry !== undefined) yield entry;
  }

  set(path: string, entry: Entry | undefined): void {
    const old = this.#draft.get(path);
    if (old?.kind === 'directory' && entry?.kind !== 'directory')
      for (const child of this.childrenOf(path)) this.set(child, undefined);
    if (!this.#before.has(path)) this.#before.set(path, old);
    this.#put(path, entry);
  }

  /** Applies an operation that needs no blocks. */
  replay(operation: Operation): void {
    switch (operation.type) {
      case 'begin':
        for (const [path, entry] of this.#before) this.#put(path, entry);
        return this.#before.clear();
      case 'publish':
        this.version = operation.version;
        this.onPublished(this.#before.keys());
        return this.#before.clear();
      case 'position': {
        const { index, token, session, sequence } = operation;
        return void (this.position = { index, token, session, sequence });
      }
      case 'continue':
      case 'write':
        throw new Error(`the folder's data has a misplaced ${operation.type}`);
      default:
        return replay(this, operation);
    }
  }

  /** Computes anew what each change keeps up to date. Tests and the simulator call it after each step. */
  checkInvariants(): void {
    let [digest, bytes, files] = [0, 0, 0];
    for (const [path, entry] of this.#draft.all) {
      const parent = parentOf(path);
      assert(parent === '' || this.get(parent)?.kind === 'directory', 'a name is in a directory');
      assert(entry.kind === 'file' || entry.size === 0, 'only a file has bytes');
      assert(entry.sum === sumOf(entry), "a file's sum covers its blocks");
      digest = (digest + digestOf(path, entry)) | 0;
      bytes += entry.size;
      files += Number(isCounted(entry));
    }
    assert(digest === this.digest, 'the digest covers all entries');
    assert(bytes === this.bytes && files === this.files, 'the totals cover all entries');
    assert(this.position.session <= this.position.index, 'a session begins at an applied entry');
  }

  freeze(): Frozen {
    const { version, position } = this;
    const [paths, entries] = [[...this.#draft.all.keys()], [...this.#draft.all.values()]];
    const before = new Map(this.#before);
    const drafted = [...before.keys()].map((path) => [path, this.get(path)] as const);
    function* operations(): Generator<Operation> {
      for (const [at, path] of paths.entries())
        if (!before.has(path)) yield* change(path, undefined, entries[at]);
      for (const [path, entry] of before) yield* change(path, undefined, entry);
      yield { type: 'publish', version };
      for (const [path, entry] of drafted) yield* change(path, before.get(path), entry);
      yield { type: 'position', ...position };
    }
    return { entries: [...this.entries()], operations };
  }

  #put(path: string, entry: Entry | undefined): void {
    const old = this.#draft.get(path);
    this.digest = (this.digest - digestOf(path, old) + digestOf(path, entry)) | 0;
    this.bytes += (entry?.size ?? 0) - (old?.size ?? 0);
    this.files += Number(isCounted(entry)) - Number(isCounted(old));
    assert(this.bytes >= 0 && this.files >= 0, 'the totals count each entry once');
    this.#draft.set(path, entry);
  }
}

const isCounted = (entry: Entry | undefined): boolean =>
  entry !== undefined && entry.kind !== 'directory';

function digestOf(path: string, entry: Entry | undefined): number {
  if (entry === undefined) return 0;
  const { kind, mode, uid, gid, mtimeUs, size, target, sum } = entry;
  return crc32(`${path}\0${kind} ${mode} ${uid} ${gid} ${mtimeUs} ${size} ${sum} ${target}`);
}

function* change(
  path: string,
  old: Entry | undefined,
  entry: Entry | undefined,
): Generator<Operation> {
  if (entry === old) return;
  if (entry === undefined) return yield { type: 'remove', path };
  const { kind, mode, uid, gid, mtimeUs, size, target } = entry;
  yield { type: 'put', path, kind, mode, uid, gid, mtimeUs, size, target };
  const countMax = FOLDER_LIMITS.chunkBytes / BLOCK_BYTES;
  for (const { first, count } of changedBlocks(old, entry, countMax))
    yield { type: 'blocks', path, first, blocks: blocksOf(entry, first, count) };
}
