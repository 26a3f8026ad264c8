import type { Tree } from '../state/tree.ts';

/** A file with several names is stored under one of them. This lists the others. */
export class HardLinks {
  readonly #targets = new Map<string, string>();
  readonly #names = new Map<string, Set<string>>();

  /** @param tree whose links it begins with */
  constructor(tree?: Tree) {
    for (const [path, { kind, target }] of tree?.draft ?? [])
      if (kind === 'hardLink') this.set(path, target);
  }

  targetOf(path: string): string | undefined {
    return this.#targets.get(path);
  }

  to(target: string): readonly string[] {
    return [...(this.#names.get(target) ?? [])];
  }

  /** @param target undefined if `path` is no such name */
  set(path: string, target: string | undefined): void {
    const old = this.#targets.get(path);
    if (old !== undefined && this.#names.get(old)!.delete(path) && this.to(old).length === 0)
      this.#names.delete(old);
    if (target === undefined) return void this.#targets.delete(path);
    this.#targets.set(path, target);
    this.#names.set(target, (this.#names.get(target) ?? new Set<string>()).add(path));
  }
}
