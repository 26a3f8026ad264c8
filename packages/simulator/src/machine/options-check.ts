import { kindOf, problemInOptions, type KnownOptions } from '@bellwether/basics';
import { ClusterError, type StateMachine } from '@bellwether/cluster';
import type { MachineRunOptions, MachineTest } from './machine-options.ts';

type Machine = StateMachine<unknown, unknown, unknown>;
type Options = MachineTest<unknown, unknown, unknown, unknown, Machine> & MachineRunOptions;

const OPTIONS: KnownOptions<Options> = {
  stateMachine: true,
  workload: true,
  model: true,
  invariants: true,
  seeds: true,
  nodes: 'positive',
  safetyMs: 'positive',
  faults: true,
  replay: true,
  onLine: true,
};

/** Throws ClusterError BAD_OPTIONS for options that would run forever or test nothing. */
export function checkOptions(options: object): void {
  const problem = problemInOptions(options, OPTIONS) ?? findInvalidValue(options);
  if (problem !== undefined) throw new ClusterError('BAD_OPTIONS', problem);
}

function findInvalidValue(options: Partial<Options>): string | undefined {
  const { stateMachine, workload, seeds = 1, nodes = 1, safetyMs = 1 } = options;
  if (typeof stateMachine !== 'function') {
    return `stateMachine is ${kindOf(stateMachine)}: expected a function that creates a state machine`;
  }
  if (typeof workload !== 'function') {
    return `workload is ${kindOf(workload)}: expected a function that returns a client's next operation`;
  }
  if (![seeds].flat().every(Number.isSafeInteger) || seeds === 0) {
    return 'seeds must be a count of at least 1, or a list of whole numbers';
  }
  if (!Number.isInteger(nodes)) return `nodes is ${nodes}: it must be a whole number`;
  return Number.isFinite(safetyMs) ? undefined : 'safetyMs is Infinity: it must be finite';
}
