import { checkHolder, NO_OPTIONS, onceAborted } from '@bellwether/basics';
import { ClusterError } from '../../shared/errors.ts';
import type { HeldTerm, LeaderTerm, LeaderTermKeeper } from './leader-term.ts';
import type { CallOptions } from '../../service/call-timeout.ts';

interface Leading<Command, Result> {
  readonly keeper: LeaderTermKeeper;
  /** Aborts when the caller aborts or the node stops. */
  readonly until: AbortSignal;
  readonly work: (term: LeaderTerm<Command, Result>) => unknown;
  readonly propose: (command: Command, term: number, options: CallOptions) => Promise<Result>;
}

/**
 * Runs `work` each time this node becomes the leader. Runs never overlap.
 *
 * @throws any error that `work` throws before its signal aborts
 */
export async function lead<Command, Result>(options: Leading<Command, Result>): Promise<void> {
  const { keeper, until } = options;
  checkHolder(options.work);
  const release = keeper.want();
  try {
    while (!until.aborted) {
      const held = await nextHeld(keeper, until);
      if (held !== undefined) await runWhile(held, options);
    }
  } finally {
    release();
  }
}

function nextHeld(keeper: LeaderTermKeeper, until: AbortSignal): Promise<HeldTerm | undefined> {
  return new Promise((resolve) => {
    const stopListening = onceAborted(until, () => {
      forget();
      resolve(undefined);
    });
    const forget = keeper.onHeld((held) => {
      stopListening();
      resolve(held);
    });
  });
}

async function runWhile<Command, Result>(
  held: HeldTerm,
  { until, work, propose }: Leading<Command, Result>,
): Promise<void> {
  const { term, fencingToken } = held;
  const signal = AbortSignal.any([held.controller.signal, until]);
  const given: LeaderTerm<Command, Result> = {
    term,
    fencingToken,
    signal,
    get isHeld() {
      return !signal.aborted && held.isHeld;
    },
    propose: (command, options = NO_OPTIONS) => {
      if (!signal.aborted) return propose(command, term, options);
      const message = `term ${term} has ended: the command was not proposed`;
      return Promise.reject(new ClusterError('LEADERSHIP_LOST', message, { cause: signal.reason }));
    },
  };
  try {
    await work(given);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  if (signal.aborted) return;
  await new Promise<void>((resolve) => onceAborted(signal, resolve));
}
