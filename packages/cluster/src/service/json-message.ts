/* A message between the services of two nodes: int32 kind | int32 length | JSON. */

/** The kinds that the library uses. Releases ignore a kind that they do not know. */
export const JSON_KINDS = {
  backupRecord: -70,
  replicaNotice: -150,
  clockReport: -160,
  /** Reserved: replicas of 0.4.0 send it. */
  crashSign: -170,
} as const;

const HEADER_BYTES = 8;

const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

export function jsonMessage(kind: number, body: object): Uint8Array {
  const json = new TextEncoder().encode(JSON.stringify(body));
  const message = new Uint8Array(HEADER_BYTES + json.length);
  const view = new DataView(message.buffer);
  view.setInt32(0, kind);
  view.setInt32(4, json.length);
  message.set(json, HEADER_BYTES);
  return message;
}

export const isOfKind = (kind: number, message: Uint8Array): boolean =>
  message.length > HEADER_BYTES && bufferOf(message).readInt32BE() === kind;

export const jsonInMessage = (message: Uint8Array): unknown =>
  JSON.parse(bufferOf(message).toString('utf8', HEADER_BYTES));
