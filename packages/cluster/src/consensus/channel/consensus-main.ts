/*
 * The consensus process of a server node: Raft, the peer connections and the files. The user starts
 * the service process, which holds the state machine and the clients and spawns this one.
 *
 * The split speeds up failover. The kernel frees a killed process's memory before it closes its
 * connections, and only the closed connections show the peers that the leader is dead. This process
 * is small, so that happens quickly however large the state is. And if the large process dies (kill
 * -9, out of memory), this one lives just long enough to hand over its leadership.
 */
import { writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { StorageError } from '@bellwether/storage';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { openWhenSpace } from '../repair/wait-for-space.ts';
import { readToConsensus } from '../../shared/channel/channel-frames.ts';
import type { Begin } from '../../shared/channel/channel-frames.ts';
import { ChannelSocket } from '../../shared/channel/channel-socket.ts';
import { SERVICE_FD } from '../../shared/channel/service-fd.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import { fatalMessage, type ToConsensus } from '../../shared/messages.ts';
import { exitPromptly } from '../../shared/channel/exit-promptly.ts';
import { exitWithoutTerminal } from '../../shared/channel/lost-terminal.ts';
import { openLog, type NodeLog } from './open-log.ts';
import { RunningConsensus } from './running-consensus.ts';
import { ServiceLink } from './service-link.ts';
import { collectAll, shrinkWhenIdle } from '../../shared/channel/young-collector.ts';

const LOCK_POLL_MS = 20;

class ConsensusProcess {
  readonly #link: ServiceLink;
  #consensus: RunningConsensus | undefined;
  /** Messages received before the consensus was created. */
  #early: ToConsensus[] = [];
  #isServiceGone = false;
  #hasEnded = false;

  /** Starts listening to the service. */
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
    else dispatch(this.#consensus, message);
  }

  async #begin(options: ConsensusOptions): Promise<void> {
    const opened = await this.#openLog(options);
    if (opened === undefined) return;
    const { log } = opened;
    // Frees the segments that were read, which would otherwise stay until the node gets busy.
    if (log.lastIndex() > 0) collectAll();
    const consensus = new RunningConsensus(options, opened, {
      post: (message) => this.#link.post(message),
      deliver: (entries) => this.#link.deliver(entries),
      close: () => this.#onEnded(),
    });
    this.#consensus = consensus;
    for (const message of this.#early) consensus.onMessage(message);
    this.#early = [];
    await consensus.start();
  }

  /**
   * Retries while the directory is locked: this node's previous consensus process may still be
   * handing over after its service was killed.
   *
   * @returns undefined on failure, after reporting it to the service, which then exits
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
        const text = `waiting for the previous process to exit: ${error.message}`;
        if (attempt === 2) this.#onEvent(text, { event: 'waitingForLock' });
        await sleep(LOCK_POLL_MS);
      }
    }
  }

  readonly #onEvent: OnEvent = (text, note) => this.#link.post({ type: 'event', text, note });

  /** Everything has been sent. The service exits next, and this process follows. */
  #onEnded(): void {
    this.#hasEnded = true;
    if (this.#isServiceGone) void exitPromptly();
    setTimeout(() => process.exit(0), LIMITS.serviceExitMsMax);
  }

  #onServiceGone(): void {
    this.#isServiceGone = true;
    if (this.#hasEnded || this.#consensus === undefined) process.exit(0);
    process.on('exit', logExit);
    this.#consensus.onServiceGone();
    // A hung disk must not keep the process from exiting.
    setTimeout(() => process.exit(0), LIMITS.consensusEndMsMax);
  }
}

/** Files are read as the service asks for more, so handling a message can reveal damage. */
function dispatch(consensus: RunningConsensus, message: ToConsensus): void {
  try {
    consensus.onMessage(message);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    consensus.refuse(error);
  }
}

/** Writes to stderr directly, because the service, which owns the log, is gone. */
function logExit(): void {
  try {
    writeSync(
      2,
      "bellwether: the node's service process is gone, so its consensus process has exited too\n",
    );
  } catch {
    // stderr is closed.
  }
}

export function run(): void {
  exitWithoutTerminal();
  shrinkWhenIdle();
  ConsensusProcess.run();
}
