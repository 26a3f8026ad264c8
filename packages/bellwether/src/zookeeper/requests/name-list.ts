import type { ChildList, ZnodeView } from '@bellwether/coordination';
import type { JuteWriter } from '@bellwether/protocol';
import { SERVER_LIMITS } from '../limits.ts';

/** The number of names measured in one step. */
const MEASURED_AT_ONCE = 4_000;
const POINTER_BYTES = 8;
const LENGTH_BYTES = 4;

/**
 * A snapshot of a long list, for replies that are sent in parts. Requests for the children of the
 * same unchanged znode share one list.
 */
export class NameList {
  readonly length: number;
  /** The encoded size of the names. */
  bytes = 0;
  readonly #nameAt: (position: number) => string;
  readonly #onUnused: () => void;
  #measured = 0;
  #users = 0;

  constructor(
    length: number,
    nameAt: (position: number) => string,
    onUnused: () => void = () => undefined,
  ) {
    this.length = length;
    this.#nameAt = nameAt;
    this.#onUnused = onUnused;
  }

  /** One user's share of the list's memory. */
  get heldBytes(): number {
    return Math.ceil((this.length * POINTER_BYTES) / Math.max(1, this.#users));
  }

  use(): void {
    this.#users++;
  }

  leave(): void {
    this.#users--;
    if (this.#users === 0) this.#onUnused();
  }

  /** Continues to compute `bytes`. Returns true when it is complete. */
  measure(): boolean {
    const end = Math.min(this.length, this.#measured + MEASURED_AT_ONCE);
    for (let i = this.#measured; i < end; i++) {
      this.bytes += LENGTH_BYTES + Buffer.byteLength(this.#nameAt(i));
    }
    this.#measured = end;
    return end === this.length;
  }

  write(output: JuteWriter, position: number): void {
    output.writeString(this.#nameAt(position));
  }
}

/** Whether a list must be sent in parts, because of its count or its total length. */
export function isLong(names: readonly string[]): boolean {
  if (names.length > SERVER_LIMITS.namesAtOnceMax) return true;
  let length = 0;
  for (const name of names) length += name.length;
  return length > SERVER_LIMITS.namesAtOnceLengthMax;
}

/** The lists in use. */
const namesByList = new WeakMap<ChildList, NameList>();

/** The names of a znode's children. The caller must call `use` in the same turn. */
export function namesOfChildren(parent: ZnodeView): NameList {
  const children = parent.listChildren();
  const known = namesByList.get(children);
  if (known !== undefined) {
    children.release();
    return known;
  }
  const names = new NameList(
    children.length,
    (position) => children.nameAt(position),
    () => {
      namesByList.delete(children);
      children.release();
    },
  );
  namesByList.set(children, names);
  return names;
}
