import type { ApiClient } from '../link/api-client.ts';
import type { ChildRow, ChildrenPage } from '../link/messages.ts';
import { Store } from '../link/store.ts';
import { childOf, parentOf } from './paths.ts';

/** The loaded children of an expanded znode. */
interface Branch {
  readonly children: readonly ChildRow[];
  /** Number of children not yet loaded. */
  readonly more: number;
  readonly error: string | undefined;
}

/** A row of the tree: a znode, or the "more" button of a partly loaded list. */
export type TreeRow =
  | {
      readonly kind: 'znode';
      readonly path: string;
      readonly child: ChildRow;
      readonly level: number;
      readonly isOpen: boolean;
    }
  | {
      readonly kind: 'more';
      readonly path: string;
      readonly level: number;
      readonly more: number;
      readonly error: string | undefined;
    };

const EMPTY: Branch = { children: [], more: 0, error: undefined };
const ROOT: ChildRow = { name: '/', children: 1, dataLength: 0, ephemeral: false };

/** The expanded part of the tree. Children are loaded in pages, so any number can be browsed. */
export class TreeModel {
  readonly branches = new Store<ReadonlyMap<string, Branch>>(new Map());
  readonly #api: ApiClient;

  constructor(api: ApiClient) {
    this.#api = api;
  }

  async open(path: string): Promise<void> {
    if (!this.branches.value.has(path)) await this.#load(path, EMPTY);
  }

  close(path: string): void {
    const branches = new Map(this.branches.value);
    branches.delete(path);
    this.branches.set(branches);
  }

  async more(path: string): Promise<void> {
    await this.#load(path, this.branches.value.get(path) ?? EMPTY);
  }

  /** Reloads a path's children, and its parent's, whose row shows the child count. */
  async refresh(path: string): Promise<void> {
    for (const each of new Set([parentOf(path), path])) {
      if (this.branches.value.has(each)) await this.#load(each, EMPTY);
    }
  }

  /** Reloads everything, for example because another user has logged in. */
  refreshAll(): void {
    for (const path of this.branches.value.keys()) void this.#load(path, EMPTY);
  }

  get rows(): readonly TreeRow[] {
    return this.#rowsOf('/', ROOT, 1);
  }

  async #load(path: string, known: Branch): Promise<void> {
    const after = known.children.at(-1)?.name ?? '';
    try {
      const page = await this.#api.get<ChildrenPage>('children', { path, after });
      const children = [...known.children, ...page.children];
      this.#set(path, { children, more: page.more, error: undefined });
    } catch (error) {
      this.#set(path, { ...known, error: (error as Error).message });
    }
  }

  #set(path: string, branch: Branch): void {
    this.branches.set(new Map(this.branches.value).set(path, branch));
  }

  #rowsOf(path: string, child: ChildRow, level: number): readonly TreeRow[] {
    const branch = this.branches.value.get(path);
    const row = { kind: 'znode', path, child, level, isOpen: branch !== undefined } as const;
    if (branch === undefined) return [row];
    const { children, more, error } = branch;
    const below = children.flatMap((one) => this.#rowsOf(childOf(path, one.name), one, level + 1));
    const isWhole = more === 0 && error === undefined;
    const rest = isWhole ? [] : [{ kind: 'more', path, level: level + 1, more, error } as const];
    return [row, ...below, ...rest];
  }
}
