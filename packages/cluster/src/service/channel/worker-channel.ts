import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  type Worker,
} from 'node:worker_threads';
import { assert } from '../../shared/assert.ts';
import { LIMITS } from '../../shared/limits.ts';
import { requireNodeJs } from '../node-runtime.ts';
import { EventLoop } from './event-loop.ts';
import { SilenceWatch } from './silence-watch.ts';
import { startThread } from './thread/index.ts';
import { threadOptions } from '../../shared/channel/thread-options.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import type { ToConsensus, ToService } from '../../shared/messages.ts';
import type { ChannelHandlers, ConsensusChannel } from './consensus-channel.ts';

/** The channel to a consensus that runs in a worker thread of this process. */
export class WorkerChannel extends EventLoop implements ConsensusChannel {
  readonly #options: ConsensusOptions;
  #worker: Worker | undefined;
  #handlers: ChannelHandlers | undefined;
  /** A worker's own port cannot be read synchronously. */
  #exitPort: MessagePort | undefined;

  constructor(options: ConsensusOptions) {
    super();
    if (options.storage !== 'memory') requireNodeJs('a node with a data directory');
    this.#options = options;
  }

  open(given: ChannelHandlers): void {
    const handlers = new SilenceWatch(given, this);
    const worker = startWorker(this.#options);
    worker.on('message', (message: ToService) => handlers.onMessage(message));
    worker.on('error', (error: Error) => handlers.onError(error));
    worker.on('exit', () => handlers.onExit());
    this.#worker = worker;
    this.#handlers = handlers;
  }

  post(message: ToConsensus, transfer?: readonly ArrayBuffer[]): void {
    assert(this.#worker !== undefined, 'a consensus is started before it is asked for anything');
    this.#worker.postMessage(message, transfer);
  }

  pollAtExit(): void {
    if (this.#exitPort === undefined) {
      const { port1, port2 } = new MessageChannel();
      this.#exitPort = port1;
      this.#worker?.postMessage({ type: 'exiting', port: port2 }, [port2]);
    }
    for (let next; (next = receiveMessageOnPort(this.#exitPort));) {
      this.#handlers?.onMessageAtExit?.(next.message as ToService);
    }
  }

  terminate(): void {
    void this.#worker?.terminate();
  }
}

function startWorker(options: ConsensusOptions): Worker {
  const name = `consensus-${options.id}`;
  const { threadYoungMibMax, memoryThreadYoungMibMax } = LIMITS;
  const youngMib = options.storage === 'memory' ? memoryThreadYoungMibMax : threadYoungMibMax;
  const resourceLimits = { maxYoungGenerationSizeMb: youngMib };
  return startThread({ ...threadOptions(), workerData: options, name, resourceLimits });
}
