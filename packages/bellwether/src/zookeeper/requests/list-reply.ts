import { ErrorCode, JuteWriter, writeReplyHeader } from '@bellwether/protocol';
import type { LongReply } from '../connections/long-replies.ts';
import { SERVER_LIMITS } from '../limits.ts';
import { writeHeaderReply } from './header-reply.ts';
import type { NameList } from './name-list.ts';

/** xid, zxid, error, and the count of the names. */
const HEAD_BYTES = 20;

/** A reply with very many names: the header, the names, and a tail. */
export class ListReply implements LongReply {
  readonly #xid: number;
  readonly #zxid: number;
  readonly #names: NameList;
  readonly #tail: Uint8Array;
  /** The number of names written; undefined until the header is written. */
  #written: number | undefined;

  /** @param writeTail writes the part after the names; it is called at once */
  constructor(
    header: { readonly xid: number; readonly zxid: number },
    names: NameList,
    writeTail: (writer: JuteWriter) => void = () => undefined,
  ) {
    this.#xid = header.xid;
    this.#zxid = header.zxid;
    this.#names = names;
    const tail = new JuteWriter();
    writeTail(tail);
    this.#tail = tail.copy();
    names.use();
  }

  get heldBytes(): number {
    return this.#names.heldBytes;
  }

  release(): void {
    this.#names.leave();
  }

  writePart(output: JuteWriter): 'more' | 'done' {
    const names = this.#names;
    if (this.#written === undefined) {
      if (!names.measure()) return 'more';
      const length = HEAD_BYTES + names.bytes + this.#tail.length;
      if (length > SERVER_LIMITS.replyBytesMax) return this.#refuse(output);
      this.#writeHead(output, length);
    }
    let written = this.#written ?? 0;
    while (written < names.length && output.length < SERVER_LIMITS.outputFlushBytes) {
      names.write(output, written++);
    }
    this.#written = written;
    if (written < names.length) return 'more';
    output.writeRaw(this.#tail);
    return 'done';
  }

  #writeHead(output: JuteWriter, length: number): void {
    output.writeInt(length);
    writeReplyHeader(output, this.#xid, this.#zxid, ErrorCode.ok);
    output.writeInt(this.#names.length);
  }

  #refuse(output: JuteWriter): 'done' {
    writeHeaderReply(output, this.#xid, this.#zxid, ErrorCode.marshallingError);
    return 'done';
  }
}
