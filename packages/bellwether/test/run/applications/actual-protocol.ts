// The part of Actual's sync.proto that the proof needs. All its fields are length-delimited.

const LENGTH_DELIMITED = 2;
const REQUEST = { messages: 1, fileId: 2, groupId: 3, since: 6 };
const RESPONSE = { messages: 1 };
const ENVELOPE = { timestamp: 1, content: 3 };

export interface Message {
  readonly timestamp: string;
  readonly content: string;
}

export interface SyncRequest {
  readonly fileId: string;
  readonly groupId: string;
  /** The response has the messages after this timestamp. */
  readonly since: string;
  readonly messages: readonly Message[];
}

export function encodeSyncRequest({ fileId, groupId, since, messages }: SyncRequest): Buffer {
  const envelopes = messages.map(({ timestamp, content }) =>
    Buffer.concat([field(ENVELOPE.timestamp, timestamp), field(ENVELOPE.content, content)]),
  );
  return Buffer.concat([
    ...envelopes.map((envelope) => field(REQUEST.messages, envelope)),
    field(REQUEST.fileId, fileId),
    field(REQUEST.groupId, groupId),
    field(REQUEST.since, since),
  ]);
}

export function decodeMessages(response: Buffer): readonly Message[] {
  return valuesOf(response, RESPONSE.messages).map((envelope) => ({
    timestamp: valuesOf(envelope, ENVELOPE.timestamp).join(''),
    content: valuesOf(envelope, ENVELOPE.content).join(''),
  }));
}

function varint(value: number): readonly number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >>> 7)];
}

function field(number: number, value: string | Buffer): Buffer {
  const bytes = Buffer.from(value);
  const head = Buffer.of((number << 3) | LENGTH_DELIMITED, ...varint(bytes.length));
  return Buffer.concat([head, bytes]);
}

function valuesOf(message: Buffer, number: number): readonly Buffer[] {
  let at = 0;
  const readVarint = (): number => {
    const byte = message.readUInt8(at++);
    return byte < 0x80 ? byte : (byte & 0x7f) | (readVarint() << 7);
  };
  const values: Buffer[] = [];
  while (at < message.length) {
    const [tag, length] = [readVarint(), readVarint()];
    if (tag >>> 3 === number) values.push(message.subarray(at, at + length));
    at += length;
  }
  return values;
}
