/*
 * A bundle holds the messages of several groups from one turn, for a peer or the channel:
 *
 *     { group u32 | length u32 | body }*
 *
 * Group 0 stands for the node itself.
 */
import type { GroupId } from '@bellwether/storage';
import { ByteReader, ByteWriter } from '../wire/bytes.ts';
import { GROUP_LIMITS } from './limits.ts';

export const THE_NODE: GroupId = 0;

/** Collects items, and sends them on `flush` or when it is full. */
export class Bundle {
  readonly #send: (bytes: Uint8Array) => void;
  readonly #onFirst: () => void;
  #writer: ByteWriter | undefined;

  /**
   * @param send receives a view that is valid until it returns
   * @param onFirst called when the bundle becomes non-empty
   */
  constructor(send: (bytes: Uint8Array) => void, onFirst: () => void) {
    this.#send = send;
    this.#onFirst = onFirst;
  }

  add<Body>(group: GroupId, write: (writer: ByteWriter, body: Body) => void, body: Body): void {
    const writer = (this.#writer ??= new ByteWriter());
    if (writer.length === 0) this.#onFirst();
    writer.u32(group);
    const lengthAt = writer.skipU32();
    write(writer, body);
    writer.setU32(lengthAt, writer.length - lengthAt - 4);
    if (writer.length >= GROUP_LIMITS.bundleBytesMax) this.flush();
  }

  discard(): void {
    this.#writer?.reset();
  }

  flush(): void {
    const writer = this.#writer;
    if (writer === undefined || writer.length === 0) return;
    this.#send(writer.view());
    writer.reset();
    if (writer.capacity > 2 * GROUP_LIMITS.bundleBytesMax) this.#writer = undefined;
  }
}

/** Bodies are views. Throws ClusterError PEER_PROTOCOL for a malformed bundle. */
export function forEachItem(
  bundle: Uint8Array,
  onItem: (group: GroupId, body: Uint8Array) => void,
): void {
  const reader = new ByteReader(bundle);
  while (reader.remaining > 0) onItem(reader.u32(), reader.bytes());
}
