/*
 * The process of a node that has the consensus, the connections to the peers, and the files. The
 * node's service, with the state machine and its clients, is the process that was started by
 * somebody, and starts this one.
 *
 * Why: when a process is killed, the kernel frees its memory before it closes its connections, and
 * only their end tells the peers that the leader is dead. This process is small, so that is soon,
 * however large the state is. And when the large one dies, as by kill -9 or for want of memory,
 * this one lives on for a moment: it hands its leadership over, and nobody has to notice anything.
 */
import { writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { StorageError } from '@bellwether/storage';
import { LIMITS } from '../limits.ts';
import { rehearse } from '../rehearsal/rehearsal.ts';
import type { OnEvent } from '../log-note.ts';
import { openWhenSpace } from '../repair/wait-for-space.ts';
import { readToConsensus } from './channel-frames.ts';
import type { Begin } from './channel-frames.ts';
import { ChannelSocket } from './channel-socket.ts';
import { SERVICE_FD } from './consensus-child.ts';
import type { ConsensusOptions } from '../consensus-options.ts';
import { fatalMessage, type ToConsensus } from '../messages.ts';
import { exitWithoutTerminal } from './lost-terminal.ts';
import { openLog, type NodeLog } from './open-log.ts';
import { RunningConsensus } from './running-consensus.ts';
import { ServiceLink } from './service-link.ts';
import { collectAll, shrinkWhenIdle } from './young-collector.ts';

const LOCK_POLL_MS = 20;

class ConsensusProcess {
  readonly #link: ServiceLink;
  #consensus: RunningConsensus | undefined;
  /** What was said before there was a consensus to hear it. */
  #early: ToConsensus[] = [];
  #isServiceGone = false;
  #hasEnded = false;

  /** Hears what the service says from now on. */
  static run(): ConsensusProcess {
    return new ConsensusProcess();
  }

  private constructor() {
    const socket = new ChannelSocket(
      { fd: SERVICE_FD },
      {
        onBody: (body) => this.#onMessage(readToConsensus(body)),
        onClose: () => this.#onServiceGone(),
      },
    );
    this.#link = new ServiceLink(socket);
  }

  #onMessage(message: ToConsensus | Begin): void {
    if (message.type === 'begin') void this.#begin(message.options);
    else if (this.#consensus === undefined) this.#early.push(message);
    else tell(this.#consensus, message);
  }

  async #begin(options: ConsensusOptions): Promise<void> {
    const opened = await this.#openLog(options);
    if (opened === undefined) return;
    const { log } = opened;
    // The segments that were read would stay in memory until the node has much to do.
    if (log.lastIndex() > 0) collectAll();
    const changes = rehearse(LIMITS.rehearsedChanges);
    // Nobody misses a node that has never run, and its first clients then have the processor.
    if (log.lastIndex() === 0) Array.from(changes);
    const consensus = new RunningConsensus(options, opened, {
      post: (message) => this.#link.post(message),
      deliver: (entries) => this.#link.deliver(entries),
      close: () => this.#onEnded(),
    });
    this.#consensus = consensus;
    for (const message of this.#early) consensus.onMessage(message);
    this.#early = [];
    await consensus.start();
    await rehearseInPauses(changes, consensus);
  }

  /**
   * The process of this very node as it was before may still have the files, when its service was
   * killed and it is just handing over.
   *
   * @returns undefined when it can't be had: the service has been told why, and ends
   */
  async #openLog(options: ConsensusOptions): Promise<NodeLog | undefined> {
    const untilMs = performance.now() + LIMITS.lockFreeMsMax;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await openWhenSpace(() => openLog(options), options, this.#onEvent);
      } catch (error) {
        const isHeld = error instanceof StorageError && error.code === 'locked';
        if (!isHeld || performance.now() > untilMs) {
          this.#link.post(fatalMessage(error));
          return undefined;
        }
        const text = `waiting for a process that is about to end: ${error.message}`;
        if (attempt === 2) this.#onEvent(text, { event: 'waitingForLock' });
        await sleep(LOCK_POLL_MS);
      }
    }
  }

  readonly #onEvent: OnEvent = (text, note) => this.#link.post({ type: 'event', text, note });

  /** The service, which was told all, ends now, and this process when it does. */
  #onEnded(): void {
    this.#hasEnded = true;
    if (this.#isServiceGone) process.exit(0);
    setTimeout(() => process.exit(0), LIMITS.serviceExitMsMax);
  }

  #onServiceGone(): void {
    this.#isServiceGone = true;
    if (this.#hasEnded || this.#consensus === undefined) process.exit(0);
    process.on('exit', sayWhy);
    this.#consensus.onServiceGone();
    // A disk that does not answer must not keep the process from ending.
    setTimeout(() => process.exit(0), LIMITS.consensusEndMsMax);
  }
}

/** Files are read as the service asks for more, so that is when damage deep in one shows. */
function tell(consensus: RunningConsensus, message: ToConsensus): void {
  try {
    consensus.onMessage(message);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    consensus.refuse(error);
  }
}

/** One change at a time, so that neither a restart nor a peer waits for all of them. */
async function rehearseInPauses(
  changes: Iterator<boolean>,
  consensus: RunningConsensus,
): Promise<void> {
  do await sleep(LIMITS.rehearsalPauseMs);
  while (consensus.isCatchingUp || changes.next().done !== true);
}

/** The log is the service's; there is nobody any more who writes it. */
function sayWhy(): void {
  try {
    writeSync(2, "bellwether: the node's service was gone, so its consensus has ended too\n");
  } catch {
    // Nobody reads it.
  }
}

export function run(): void {
  exitWithoutTerminal();
  shrinkWhenIdle();
  ConsensusProcess.run();
}
