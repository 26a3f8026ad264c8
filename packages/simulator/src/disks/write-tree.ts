import type { LogIndex, NodeId } from '@bellwether/raft';
import { Violation } from '../invariants/violation.ts';

/** Stands for a write, and for all writes before it. */
export type WriteId = number;

export const NO_WRITE: WriteId = 0;

interface Write {
  readonly parent: WriteId;
  readonly index: LogIndex;
  readonly text: string;
  hasChild?: boolean;
}

/**
 * All writes that any node has applied in one group. They form one chain, unless a disk went back in
 * time unnoticed. Even then, no node may give up a write that its log records as committed.
 */
export class WriteTree {
  mayFork = false;
  hasForked = false;
  readonly #name: string;
  readonly #writes: Write[] = [{ parent: NO_WRITE, index: 0, text: 'the beginning' }];
  readonly #ids = new Map<string, WriteId>();
  /** The latest write on each node's present disk. */
  readonly #held = new Map<NodeId, WriteId>();
  /** Found in a durable state after a crash, when the log did not record their commit. */
  readonly #unrecorded = new Set<WriteId>();

  constructor(name: string) {
    this.#name = name;
  }

  get size(): number {
    return this.#ids.size;
  }

  /** Equal sequences of writes get equal ids. */
  after(parent: WriteId, index: LogIndex, text: string): WriteId {
    const key = `${parent} ${index} ${text}`;
    const known = this.#ids.get(key);
    if (known !== undefined) return known;
    const before = this.#at(parent);
    this.hasForked ||= before.hasChild === true;
    if (this.hasForked && !this.mayFork) this.#fail(`two writes follow ${before.text}`);
    before.hasChild = true;
    this.#ids.set(key, this.#writes.length);
    return this.#writes.push({ parent, index, text }) - 1;
  }

  /** @param commitIndex as stored; 0 if the node has another disk than before */
  onStarted(node: NodeId, commitIndex: LogIndex): void {
    let held = this.#held.get(node) ?? NO_WRITE;
    while (this.#at(held).index > commitIndex) held = this.#at(held).parent;
    this.#held.set(node, held);
  }

  onOpened(state: WriteId, commitIndex: LogIndex): void {
    for (let id = state; this.#at(id).index > commitIndex; id = this.#at(id).parent) {
      this.#unrecorded.add(id);
    }
  }

  onState(node: NodeId, state: WriteId): void {
    const held = this.#held.get(node) ?? NO_WRITE;
    const [lost, added] = this.#parting(held, state);
    if (added === undefined) return;
    this.#held.set(node, state);
    if (lost === undefined || this.isUndetectable(held, state)) return;
    this.#fail(`node ${node} drops ${this.#at(lost).text} at ${this.#at(lost).index}`);
  }

  /** True if the two states part at a write whose commit a crash kept out of the log. */
  isUndetectable(one: WriteId, other: WriteId): boolean {
    const parting = this.#parting(one, other);
    return !parting.includes(undefined) && parting.some((id) => this.#unrecorded.has(id!));
  }

  /** The first write of each that the other lacks. A write has a higher id than its parent. */
  #parting(one: WriteId, other: WriteId): (WriteId | undefined)[] {
    const ends = [one, other];
    const firsts: (WriteId | undefined)[] = [undefined, undefined];
    while (ends[0] !== ends[1]) {
      const side = ends[0]! > ends[1]! ? 0 : 1;
      firsts[side] = ends[side];
      ends[side] = this.#at(ends[side]!).parent;
    }
    return firsts;
  }

  #at(id: WriteId): Write {
    return this.#writes[id]!;
  }

  #fail(what: string): never {
    throw new Violation('writesKept', `${this.#name}: ${what}`);
  }
}
