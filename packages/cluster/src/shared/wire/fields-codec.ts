import type { NodeId } from '@bellwether/raft';
import type { ByteReader, ByteWriter } from './bytes.ts';
import type { PeerMessage } from './peer-message.ts';

/** Encodes and decodes one message type. */
export interface FieldsCodec<Sent extends PeerMessage> {
  write(writer: ByteWriter, message: Sent): void;
  /** Builds one object literal in wire order, because a spread would call into V8's runtime. */
  read(reader: ByteReader, type: Sent['type'], from: NodeId, to: NodeId): Sent;
}

export type Codecs<Messages extends PeerMessage = PeerMessage> = {
  readonly [Type in Messages['type']]: FieldsCodec<Extract<PeerMessage, { type: Type }>>;
};
