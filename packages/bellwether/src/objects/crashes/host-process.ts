/** A singleton, a cron job or a run of a queue item. */
export interface Work {
  readonly path: string;
  /** A context outlives its work, as in a pooled connection, and then proves nothing. */
  readonly isRunning: boolean;
}

export interface ProcessEnd {
  /** Such as "exit code 1". */
  readonly what: string;
  /** True after a stop signal, and for exit code 0. */
  readonly isOrderly: boolean;
  /** The path of the running work in whose asynchronous context it has failed or exited. */
  readonly culprit: string | undefined;
}

export interface ProcessWatch {
  /** An uncaught error that the program has just handled, so that a close is its answer to it. */
  readonly recentError: ProcessEnd | undefined;
  close(): void;
}

/** What jobs need to know of the user's process. The simulator has its own. */
export interface HostProcess {
  /** The work in whose asynchronous context the caller runs. */
  currentWork?(): Work | undefined;
  runAs<Result>(work: Work, run: () => Result): Result;
  /** The rest of the caller's asynchronous context belongs to `work`. */
  continueAs(work: Work): void;
  /** `onExit` is called while the process exits, and has no event loop. */
  watch(onExit: (end: ProcessEnd) => void): ProcessWatch;
}
