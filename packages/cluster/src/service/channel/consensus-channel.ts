import type { ToConsensus, ToService } from '../../shared/messages.ts';

/** The service's callbacks for events from the consensus. */
export interface ChannelHandlers {
  onMessage(message: ToService): void;
  /** Receives the messages of `pollAtExit`. It must not call the program's code. */
  onMessageAtExit?(message: ToService): void;
  /** The consensus thread threw. */
  onError(error: Error): void;
  onExit(): void;
}

/**
 * The service's channel to the consensus, plus its event loop: a worker or a process in production,
 * an event queue in the simulator. Messages arrive in the order in which they were posted.
 */
export interface ConsensusChannel {
  /** True if `post` copies the message, so that the sender may reuse its buffers. */
  readonly isCopying?: boolean | undefined;
  /**
   * Starts the other side. Called once, before anything is posted; nothing arrives before the
   * current turn of the event loop has ended.
   */
  open(handlers: ChannelHandlers): void;
  /** @param transfer buffers whose ownership passes to the receiver */
  post(message: ToConsensus, transfer?: readonly ArrayBuffer[]): void;
  /** Runs `action` after all pending input has been processed. */
  soon(action: () => void): void;
  /** Runs `action` after the current input has been processed. Falls back to `soon` if absent. */
  readonly afterInput?: ((action: () => void) => void) | undefined;
  /** Runs `action` every `intervalMs` until the returned function is called. */
  every(intervalMs: number, action: () => void): () => void;
  /**
   * Sends and receives without the event loop, while the process exits. The messages that were on
   * their way to the service before the first call are lost.
   */
  pollAtExit?(): void;
  /** Terminates the other side immediately. */
  terminate(): void;
}
