/**
 * The part of a socket that a connection uses; `node:net` in production, a fake in the simulator.
 */
export interface ClientSocket {
  /** Undefined if the client has already disconnected. */
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  /** True on a TLS socket. */
  readonly encrypted?: boolean;
  readonly writable: boolean;
  /** Unsent bytes. */
  readonly writableLength: number;
  /** Of a client in this process. It receives the replies to writes that apply after the close. */
  readonly lateReplies?: Map<number, Uint8Array>;
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  on(event: 'drain' | 'close', listener: () => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  removeAllListeners(event: 'data'): unknown;
  pause(): unknown;
  resume(): unknown;
  /** `onTaken` is called once, when `bytes` may be reused: they were sent, or never will be. */
  write(bytes: Uint8Array, onTaken?: () => void): unknown;
  end(): unknown;
  end(text: string): unknown;
  destroy(): unknown;
}
