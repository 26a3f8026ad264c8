import { completeCommands } from '../../common/printed-commands.ts';

/** A condition that needs an operator's attention. */
export interface Problem {
  readonly what: string;
  readonly advice: string;
  /** Replaces advice that fits only a server, for a node inside a program. */
  readonly embeddedAdvice?: string;
}

export const LAG_ADVICE =
  'it may be catching up after a restart; otherwise its disk, CPU or network is too slow';

/** For a lost quorum when there is no node to start. */
export const ALL_RUNNING = 'all voters are running: check their logs for a full or stalled disk';

/** Words a choice of `count` among `names`, such as "node 2 or node 3". */
export function anyOf(count: number, names: readonly string[]): string {
  if (count >= names.length) return names.join(' and ');
  return count === 1 ? names.join(' or ') : `${count} of ${names.join(', ')}`;
}

/** Makes the commands in its advice ready to paste. */
export const withCommands = ({ what, advice }: Problem): Problem => ({
  what,
  advice: completeCommands(advice),
});

/** Its process may be running, but under discovery it has another id. */
export const IF_DATA_IS_LOST =
  'One that has lost its data directory cannot vote, even if it runs: see docs/operating/recovery.md';
