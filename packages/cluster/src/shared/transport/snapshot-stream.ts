/*
 * A snapshot uses its own connection, so that it never delays heartbeats. After the handshake that
 * offers it, the sender writes one frame per chunk ('C' | bytes) as fast as the kernel accepts
 * them, then 'E'. The receiver answers 'I' once the snapshot is durable.
 */
import { realTime } from '@bellwether/basics';
import { ClusterError } from '../errors.ts';
import { LIMITS } from '../limits.ts';
import type { FrameSocket } from './frame-socket.ts';
import type { SnapshotSink, SnapshotSource } from './transport.ts';

/** Every release words this refusal the same way, and AddressChecks relies on that. */
export const OFFER_DECLINED = 'the snapshot is not needed, or there is no room for it';

const CHUNK = 0x43;
const END = 0x45;
const INSTALLED = 0x49;

export type SnapshotOutcome = 'installed' | 'failed';

/** Called before a stalled transfer is aborted. */
type OnStalled = (reason: string) => void;

/** A peer that loses power closes nothing, and TCP does not notice on an idle connection. */
function stallTimer(socket: FrameSocket, onStalled: OnStalled): NodeJS.Timeout {
  const limitMs = LIMITS.snapshotStallMsMax;
  return setTimeout(() => {
    onStalled(`no progress for ${limitMs / 1000} s`);
    socket.destroy();
  }, limitMs).unref();
}

/** Sends all of `source` over a connection whose handshake is done. */
export function sendSnapshot(
  socket: FrameSocket,
  source: SnapshotSource,
  onDone: (outcome: SnapshotOutcome) => void,
  onStalled: OnStalled,
): void {
  let outcome: SnapshotOutcome = 'failed';
  const stall = stallTimer(socket, onStalled);
  socket.handler = {
    onFrame: (body) => {
      if (body[0] === INSTALLED) outcome = 'installed';
      socket.destroy();
    },
    onClose: () => {
      clearTimeout(stall);
      source.close();
      onDone(outcome);
    },
  };
  sendChunks(socket, source, stall);
}

/** A fast receiver never fills the socket, so the sender pauses by itself for its heartbeats. */
function sendChunks(socket: FrameSocket, source: SnapshotSource, stall: NodeJS.Timeout): void {
  if (socket.isDestroyed) return;
  stall.refresh();
  const resume = (): void => sendChunks(socket, source, stall);
  for (let bytes = 0; bytes < LIMITS.snapshotBytesPerTurn;) {
    const chunk = readChunk(socket, source);
    if (chunk === undefined) return;
    const hasRoom = socket.write((writer) => {
      writer.u8(CHUNK);
      writer.raw(chunk);
    });
    if (!hasRoom) return socket.onDrain(() => realTime.setImmediate(resume));
    bytes += chunk.length;
  }
  realTime.setImmediate(resume);
}

function readChunk(socket: FrameSocket, source: SnapshotSource): Uint8Array | undefined {
  try {
    const chunk = source.readChunk();
    if (chunk === undefined) socket.write((writer) => writer.u8(END));
    return chunk;
  } catch (error) {
    socket.destroy(error instanceof Error ? error : new Error(String(error)));
    return undefined;
  }
}

/** Feeds what arrives into `sink`, and answers when it is durable. */
export function takeSnapshot(socket: FrameSocket, sink: SnapshotSink, onStalled: OnStalled): void {
  let isComplete = false;
  const stall = stallTimer(socket, onStalled);
  socket.handler = {
    onPart: () => void stall.refresh(),
    onFrame: (body) => {
      stall.refresh();
      if (body[0] === CHUNK && !isComplete) return sink.write(body.subarray(1));
      if (body[0] !== END) throw new ClusterError('PEER_PROTOCOL', 'a malformed snapshot stream');
      isComplete = true;
      sink.commit((error) => {
        if (error !== undefined) return socket.destroy(error);
        socket.write((writer) => writer.u8(INSTALLED));
        socket.end();
      });
    },
    onClose: () => {
      clearTimeout(stall);
      if (!isComplete) sink.abort();
    },
  };
}
