/* Entry point of the consensus as a worker thread of the service's process. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { fatalMessage, type ToConsensus } from '../../shared/messages.ts';
import { openWhenSpace } from '../repair/wait-for-space.ts';
import { committedMessage } from '../../shared/channel/committed-batch.ts';
import { openLog } from './open-log.ts';
import { RunningConsensus } from './running-consensus.ts';
import { BufferPool } from '../../shared/channel/buffer-pool.ts';

/** From `WorkerChannel.pollAtExit`: the service reads only this port from now on. */
interface Exiting {
  readonly type: 'exiting';
  readonly port: MessagePort;
}

let port: MessagePort;

// The published package runs this module as a script, so it has no top-level await. That script is
// also the program of the consensus process, which has no parent port.
if (parentPort !== null) {
  port = parentPort;
  start(workerData as ConsensusOptions).catch((error) => port.postMessage(fatalMessage(error)));
}

async function start(options: ConsensusOptions): Promise<void> {
  const buffers = new BufferPool();
  const onEvent: OnEvent = (text, note) => port.postMessage({ type: 'event', text, note });
  const log = await openWhenSpace(() => openLog(options), options, onEvent);
  const consensus = new RunningConsensus(options, log, {
    post: (message) => port.postMessage(message),
    deliver: (entries) => {
      const message = committedMessage(entries, buffers);
      port.postMessage(message, [message.bytes.buffer as ArrayBuffer]);
    },
    // Deno's port cannot be closed. In a worker, `exit` ends only the thread.
    close: () => (typeof port.close === 'function' ? port.close() : process.exit()),
  });
  port.on('message', (message: ToConsensus | Exiting) => {
    if (message.type === 'exiting') {
      port = message.port;
      return consensus.onServiceExiting();
    }
    if (message.type === 'applied') buffers.giveBack(message.buffers);
    consensus.onMessage(message);
  });
  await consensus.start();
}
