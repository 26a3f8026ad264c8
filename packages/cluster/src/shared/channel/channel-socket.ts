import { Socket, type SocketConstructorOpts } from 'node:net';
import { FrameSocket } from '../transport/frame-socket.ts';
import { asInput } from '../transport/input.ts';
import type { ByteWriter } from '../wire/bytes.ts';
import { ReusedInput } from './reused-input.ts';

/** One end of a socket pair: an inherited descriptor, or the stream to a child process. */
export type ChannelSource = { readonly fd: number } | { readonly stream: Socket };

export interface ChannelSocketHandlers {
  /** Receives a frame's body, which is valid only until this returns. */
  onBody(body: Uint8Array): void;
  /** Called once, when the other end has closed. */
  onClose(): void;
}

/** One end of the socket pair that connects the two processes of a node. */
export class ChannelSocket {
  readonly #socket: FrameSocket;

  constructor(source: ChannelSource, handlers: ChannelSocketHandlers) {
    const input = new ReusedInput((body) => handlers.onBody(body));
    const take = (bytes: number): void => input.onRead(bytes);
    const onread = {
      buffer: () => input.room(),
      callback: (bytes: number) => {
        asInput(take, bytes);
        return true;
      },
    };
    const options = { ...('fd' in source ? source : takeHandle(source.stream)), onread };
    this.#socket = new FrameSocket(new Socket(options), {
      // Frames arrive through `onread`.
      onFrame: () => undefined,
      onClose: () => handlers.onClose(),
    });
    this.#socket.onInside();
  }

  /** Writes one frame per body, in a single write. */
  write(...bodies: readonly ((writer: ByteWriter) => void)[]): void {
    this.#socket.write(...bodies);
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

/**
 * Node.js creates the stream to a child, so it cannot be given a read buffer. Its handle can be
 * moved to a socket that can. Nothing has been read yet if the child was spawned in this turn.
 */
function takeHandle(stream: Socket): Pick<SocketConstructorOpts, 'handle'> {
  const owner = stream as unknown as { _handle: SocketConstructorOpts['handle'] | null };
  const handle = owner._handle;
  if (handle === null || handle === undefined) throw new Error('the stream is closed');
  owner._handle = null;
  return { handle };
}
