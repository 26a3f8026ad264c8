import { realTime } from '@bellwether/basics';
import { addressText, ClusterError } from '@bellwether/cluster/internal';
import { FrameReader } from '../frame-reader.ts';
import { SCRIPT_LIMITS } from '../limits.ts';
import { bodyCodec, type Failure, FRAME, type FrameHeader } from '../protocol.ts';
import type { Accepted, Replicas } from './replicas.ts';

export interface Frame extends FrameHeader {
  readonly body: Buffer;
}

/**
 * Yields a replica's frames, and closes the connection at the end.
 *
 * @throws ClusterError UNREACHABLE if the connection ends, or the heartbeats do
 */
export async function* repliesOf(
  { socket, address, welcome }: Accepted,
  { options }: Replicas,
): AsyncGenerator<Frame, never> {
  const { tickMs, replyBytesMax } = SCRIPT_LIMITS;
  const silenceMsMax = Math.max(options.silenceMsMax ?? welcome.sessionTimeoutMs, 3 * tickMs);
  const reader = new FrameReader(socket, replyBytesMax);
  const tick = (): void => {
    if (reader.tick(tickMs) > silenceMsMax)
      socket.destroy(new Error(`no answer for ${silenceMsMax} ms`));
    if (!socket.destroyed) realTime.setTimeout(tick, tickMs).unref();
  };
  tick();
  try {
    for (;;) {
      const header = await reader.header();
      const body = await reader.bytes(header.length);
      if (header.type !== FRAME.heartbeat) yield { ...header, body };
    }
  } catch (cause) {
    const message = `lost the replica at ${addressText(address)} (${(cause as Error).message})`;
    throw new ClusterError('UNREACHABLE', message, { cause });
  } finally {
    socket.destroy();
  }
}

/** The error in a frame of the type `failure`. */
export function errorIn({ body }: Frame): ClusterError {
  const { code, message, indeterminate } = bodyCodec.decode(body) as Failure;
  return new ClusterError(code, message, { indeterminate });
}

/** The error for a frame of the type `goodbye`. */
export function departureOf({ address }: Accepted): ClusterError {
  const message = `the replica at ${addressText(address)} is stopping, or has no leader`;
  return new ClusterError('UNREACHABLE', message);
}
