import { Violation } from '../invariants/violation.ts';
import type { SimulationResult } from '../simulate.ts';
import { encodeReplay } from './replay.ts';

const LINES_SHOWN = 25;

/** A failed simulation. The message describes the failure and how to reproduce it. */
export class SimulationError extends Error {
  readonly seed: number;
  /** The check that failed, such as `stateMachine.results`. */
  readonly check: string;
  /** Pass this to `simulate({ ..., replay })`, or set it as BELLWETHER_REPLAY. */
  readonly replay: string;

  /**
   * @param found the run that first failed
   * @param smaller a smaller run that fails in the same way
   * @param searched the number of runs that the search took
   */
  constructor(found: SimulationResult, smaller: SimulationResult, searched: number) {
    const { failure, seed, nodes, safetyMs, clients, strikes } = smaller;
    const replay = encodeReplay({ seed, nodes, safetyMs, clients, strikes });
    const cause = failure?.error;
    const faults = [...smaller.faults].map(([name, count]) => `${count} x ${name}`).join(', ');
    super(
      [
        `seed ${found.seed}: ${cause?.message}`,
        `smallest run that fails like this, of ${searched + 1}: ${nodes} nodes, ${clients} clients, ` +
          `${safetyMs} ms, faults: ${faults === '' ? 'none' : faults}`,
        ...(failure?.recent.slice(-LINES_SHOWN) ?? []).map((line) => `  ${line}`),
        ...(failure?.nodes ?? []).map((line) => `  ${line}`),
        `replay it: simulate({ ..., replay: '${replay}' }), or BELLWETHER_REPLAY='${replay}' before the command`,
      ].join('\n'),
      { cause },
    );
    this.name = 'SimulationError';
    this.seed = found.seed;
    this.check = cause instanceof Violation ? cause.invariant : (cause?.name ?? '');
    this.replay = replay;
  }
}
