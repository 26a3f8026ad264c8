import { JSON_KINDS } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import { assert } from '../common/assert.ts';

/**
 * The int32 that starts a message between the services of two nodes. A message that starts with
 * any other number goes to the protocol's service: ZooKeeper's list of touched sessions starts
 * with its length. Releases ignore a kind that they do not know.
 */
export const MessageKind = {
  /** The format is defined in the package `coordination`. */
  digestReport: -1,
  contactQuestion: -2,
  contactAnswer: -3,
  restoreQuestion: -20,
  restoreAnswer: -21,
  floorQuestion: -22,
  floorAnswer: -23,
  clientCountQuestion: -30,
  clientCountAnswer: -31,
  groupsQuestion: -40,
  groupsAnswer: -41,
  rightsQuestion: -42,
  rightsAnswer: -43,
  reportsQuestion: -44,
  reportsAnswer: -45,
  /** The format is defined in the package `cluster`. */
  backupStream: -50,
  ...JSON_KINDS,
  viewQuestion: -80,
  viewAnswer: -81,
  clientsQuestion: -110,
  clientsAnswer: -111,
  loadQuestion: -112,
  loadAnswer: -113,
  quota: -140,
} as const;
export type MessageKind = (typeof MessageKind)[keyof typeof MessageKind];

export const KIND_BYTES = 4;

/** @param message the whole message, starting with its kind */
type Handler = (from: NodeId, message: Buffer) => void;

/** Dispatches the messages of one group by their kind. */
export class PeerMessages {
  readonly #handlers = new Map<number, Handler>();

  on(kind: MessageKind, handler: Handler): void {
    assert(!this.#handlers.has(kind), 'each kind of message has one handler');
    this.#handlers.set(kind, handler);
  }

  /** Returns false if the message has no handler. */
  dispatch(from: NodeId, bytes: Uint8Array): boolean {
    if (bytes.length < KIND_BYTES) return false;
    const message = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const handler = this.#handlers.get(message.readInt32BE());
    handler?.(from, message);
    return handler !== undefined;
  }
}

/** int32 kind | int64 for each number */
export function numbersMessage(kind: MessageKind, ...numbers: readonly number[]): Uint8Array {
  const message = new Uint8Array(KIND_BYTES + 8 * numbers.length);
  const view = new DataView(message.buffer);
  view.setInt32(0, kind);
  numbers.forEach((number, at) => view.setBigInt64(KIND_BYTES + 8 * at, BigInt(number)));
  return message;
}

export function numbersIn(message: Buffer): readonly number[] {
  const length = Math.floor((message.length - KIND_BYTES) / 8);
  return Array.from({ length }, (_, at) => Number(message.readBigInt64BE(KIND_BYTES + 8 * at)));
}

export { jsonInMessage, jsonMessage } from '@bellwether/cluster/internal';
