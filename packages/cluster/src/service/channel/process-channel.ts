import { ClusterError } from '../../shared/errors.ts';
import { LIMITS } from '../../shared/limits.ts';
import { afterInput } from '../../shared/transport/input.ts';
import { readToService, writeToConsensus } from '../../shared/channel/channel-frames.ts';
import type { Begin } from '../../shared/channel/channel-frames.ts';
import { ChannelSocket } from '../../shared/channel/channel-socket.ts';
import { takeConsensusChild, type ConsensusChild } from './consensus-child.ts';
import { EarlyRestore } from './early-restore.ts';
import { EventLoop } from './event-loop.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import type { EarlyState, ToConsensus, ToService } from '../../shared/messages.ts';
import type { ChannelHandlers, ConsensusChannel } from './consensus-channel.ts';
import { SilenceWatch } from './silence-watch.ts';
import { SnapshotPace } from './snapshot-pace.ts';
import {
  expectGrowth,
  shrinkWhenIdle,
  YoungCollector,
} from '../../shared/channel/young-collector.ts';

/** The channel to a consensus that runs in its own process (see consensus-main.ts). */
export class ProcessChannel extends EventLoop implements ConsensusChannel {
  readonly isCopying?: boolean = true;
  readonly afterInput?: (action: () => void) => void = afterInput;
  readonly #options: ConsensusOptions;
  readonly #pace = new SnapshotPace();
  #socket: ChannelSocket | undefined;
  /** The messages for a process that has not answered yet, in case it has to be replaced. */
  #unanswered: (ToConsensus | Begin)[] | undefined = [];
  #collector: YoungCollector | undefined;
  #early: EarlyRestore | undefined;
  #uncollectedBytes = 0;
  #hasStopped = false;
  #isTerminated = false;

  constructor(options: ConsensusOptions) {
    super();
    this.#options = options;
  }

  open(given: ChannelHandlers): void {
    const handlers = new SilenceWatch(given, this);
    this.#connect(handlers, shrinkWhenIdle());
    this.#restoreEarly(handlers);
    this.#write({ type: 'begin', options: this.#options });
  }

  #connect(handlers: ChannelHandlers, stopShrinking: () => void): void {
    const child = takeConsensusChild();
    const onEnded = (): void => {
      stopShrinking();
      this.#early?.stop();
      setTimeout(() => void this.#onLost(handlers, child), LIMITS.consensusLostMs);
    };
    // A log rotation that signals the whole process group can hit a process that is still loading.
    const replaceIfHungUp = (): void => {
      if (!child.wasHungUp || this.#isTerminated) return onEnded();
      this.#connect(handlers, stopShrinking);
      for (const message of this.#unanswered?.splice(0) ?? []) this.#write(message);
    };
    const onClose = (): void => {
      if (this.#unanswered === undefined || this.#isTerminated) return onEnded();
      void child.waitForEnding().then(replaceIfHungUp);
    };
    const onBody = (body: Uint8Array): void => {
      this.#unanswered = undefined;
      const message = readToService(body);
      if (message.type === 'restoreBegin') this.#early?.stop();
      this.#onMessage(handlers, message);
    };
    const { stream } = child;
    if (stream === undefined) onClose();
    else this.#socket = new ChannelSocket({ stream }, { onBody, onClose });
  }

  #restoreEarly(handlers: ChannelHandlers): void {
    this.#early = EarlyRestore.open(this.#options);
    if (this.#early === undefined) return;
    const { index } = this.#early;
    const beganMs = performance.now();
    const report = (state: EarlyState): void =>
      this.#write({ type: 'earlyRestore', index, state, tookMs: performance.now() - beganMs });
    report('begun');
    this.#early.run((message) => this.#onMessage(handlers, message), report);
  }

  /** Buffers are copied, not transferred. */
  post(message: ToConsensus): void {
    // The consensus did not send that chunk, so it expects no acknowledgement.
    if (message.type === 'chunkRestored' && this.#early?.isUnderWay === true) return;
    this.#write(message);
    if (message.type === 'commands') this.#collectAfter(message.batch.length);
  }

  /** The consensus process exits when its channel closes. */
  terminate(): void {
    this.#isTerminated = true;
    this.#socket?.destroy();
  }

  /** Commands leave dead buffers behind. If those pile up, they trigger a full collection. */
  #collectAfter(bytes: number): void {
    this.#uncollectedBytes += bytes;
    if (this.#uncollectedBytes < LIMITS.youngCommandBytesMax) return;
    this.#uncollectedBytes = 0;
    (this.#collector ??= new YoungCollector()).collect();
  }

  #write(message: ToConsensus | Begin): void {
    this.#unanswered?.push(message);
    this.#socket?.write((writer) => writeToConsensus(writer, message));
  }

  #onMessage(handlers: ChannelHandlers, message: ToService): void {
    const { type } = message;
    if (type === 'nextSnapshotChunk') return this.#askForChunk(handlers);
    // These must not overtake a delayed chunk request.
    if (type === 'beginSnapshot') this.#pace.onBegin();
    else if (type === 'restoreBegin') this.#pace.end();
    if (type === 'committed') this.#pace.onCommitted(message.bytes.length);
    else if (type === 'stopped') this.#hasStopped = true;
    else if (type === 'restoreBegin') expectGrowth('steep');
    else if (type === 'restoreEnd') expectGrowth('usual');
    handlers.onMessage(message);
  }

  #askForChunk(handlers: ChannelHandlers): void {
    this.#pace.onAsked(() => handlers.onMessage({ type: 'nextSnapshotChunk' }));
  }

  async #onLost(handlers: ChannelHandlers, child: ConsensusChild): Promise<void> {
    if (this.#hasStopped || this.#isTerminated) return handlers.onExit();
    const ending = (await child.waitForEnding()) ?? 'is gone';
    const text = `the node's consensus process ${ending}`;
    handlers.onError(new ClusterError('CONSENSUS_FAILED', text));
  }
}
