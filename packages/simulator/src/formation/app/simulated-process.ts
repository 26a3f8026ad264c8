import type { HostProcess, ProcessEnd, Work } from 'bellwether/internal';
import type { SimulatedReplica } from '../simulated-replica.ts';

/** Stands in for the asynchronous contexts and the exit hooks of one replica's process. */
export class SimulatedProcess implements HostProcess {
  readonly replica: SimulatedReplica;
  /** The work that has started last. */
  latest: Work | undefined;
  /** The part of the hand-over that needs no waiting. */
  endSessions: (() => void) | undefined;
  /** It is about to exit, and records nothing more. */
  hasFailed = false;
  #onExit: ((end: ProcessEnd) => void) | undefined;

  constructor(replica: SimulatedReplica) {
    this.replica = replica;
  }

  runAs<Result>(work: Work, run: () => Result): Result {
    this.latest = work;
    return run();
  }

  continueAs(work: Work): void {
    this.latest = work;
  }

  watch(onExit: (end: ProcessEnd) => void) {
    this.#onExit = onExit;
    return { recentError: undefined, close: () => (this.#onExit = undefined) };
  }

  /** An uncaught error. The event loop stops, and only the consensus runs until the exit. */
  fail(culprit: string | undefined): void {
    this.replica.thread.post(0, () => {
      this.hasFailed = true;
      this.#onExit?.({ what: 'an uncaught error', isOrderly: false, culprit });
      this.endSessions?.();
      this.replica.pause('loop');
    });
  }
}
