import type { PeerMessage } from '@bellwether/cluster/internal';
import {
  ByteWriter,
  FrameSplitter,
  readMessage,
  writeFrame,
  writeMessage,
} from '@bellwether/cluster/testing';

const scratch = new ByteWriter();

/** Returns a copy of the bytes that `write` produces. */
export function written(write: (writer: ByteWriter) => void): Uint8Array {
  scratch.reset();
  write(scratch);
  return new Uint8Array(scratch.view());
}

/** Encodes a message for the wire. `addFields` appends the fields of a newer build. */
export function encodeFrame(
  message: PeerMessage,
  addFields: (writer: ByteWriter) => void = () => undefined,
): Uint8Array {
  return frameOf((body) => {
    writeMessage(body, message);
    addFields(body);
  });
}

export function frameOf(writeBody: (writer: ByteWriter) => void): Uint8Array {
  return written((writer) => writeFrame(writer, writeBody));
}

/**
 * Decodes a copy of the frame, since processes share no memory.
 *
 * @returns undefined for a message that only newer builds know
 * @throws ClusterError PEER_PROTOCOL if the frame is corrupt
 */
export function decodeFrame(frame: Uint8Array, from: number, to: number): PeerMessage | undefined {
  let message: PeerMessage | undefined;
  let frames = 0;
  const splitter = new FrameSplitter((body) => {
    frames += 1;
    message = readMessage(body, from, to);
  });
  splitter.push(new Uint8Array(frame));
  if (frames !== 1) throw new Error('a frame holds one message');
  return message;
}
