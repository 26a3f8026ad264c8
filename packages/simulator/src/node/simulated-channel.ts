import type {
  ChannelHandlers,
  ConsensusChannel,
  ToConsensus,
  ToService,
} from '@bellwether/cluster/testing';
import { assert } from '../assert.ts';
import type { SimulatedThread, ThreadHop } from '../thread.ts';

export interface ChannelOptions {
  readonly thread: SimulatedThread;
  readonly toConsensus: ThreadHop;
  readonly toService: ThreadHop;
  /** Called on the consensus thread. */
  readonly onAsked: (message: ToConsensus) => void;
  /** Called on the service thread for each message; `handle` delivers it. */
  readonly onDelivered: (message: ToService, handle: () => void) => void;
  readonly every: (intervalMs: number, action: () => void) => () => void;
}

/** The channel between the two threads of a process: one queue in each direction. */
export class SimulatedChannel implements ConsensusChannel {
  readonly #options: ChannelOptions;
  #handlers: ChannelHandlers | undefined;

  constructor(options: ChannelOptions) {
    this.#options = options;
  }

  open(handlers: ChannelHandlers): void {
    this.#handlers = handlers;
  }

  /** From the service thread. */
  post(message: ToConsensus): void {
    const copy = withoutSharedMemory(message);
    this.#options.toConsensus.post(() => this.#options.onAsked(copy));
  }

  /** From the consensus thread. */
  tell(message: ToService): void {
    const copy = withoutSharedMemory(message);
    this.#options.toService.post(() => {
      const handlers = this.#handlers;
      assert(handlers !== undefined, 'the channel is open before the first message');
      this.#options.onDelivered(copy, () => handlers.onMessage(copy));
    });
  }

  soon(action: () => void): void {
    this.#options.thread.post(0, action);
  }

  every(intervalMs: number, action: () => void): () => void {
    return this.#options.every(intervalMs, action);
  }

  terminate(): void {
    throw new Error('a simulated thread ends with its process');
  }
}

/** Copies a message's buffers, because threads do not share memory. */
function withoutSharedMemory<T extends ToConsensus | ToService>(message: T): T {
  if ('bytes' in message) return { ...message, bytes: new Uint8Array(message.bytes) };
  if ('chunk' in message && message.chunk !== undefined) {
    return { ...message, chunk: new Uint8Array(message.chunk) };
  }
  return message;
}
