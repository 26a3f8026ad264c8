import type { StateMachine } from '@bellwether/cluster';
import type { OperationCounts } from '../application.ts';
import { shrink } from '../shrink.ts';
import { simulate as runSeed, type SimulationOptions, type SimulationResult } from '../simulate.ts';
import { machineApplication } from './machine-application.ts';
import type { MachineRunOptions, MachineTest } from './machine-options.ts';
import { checkOptions } from './options-check.ts';
import { decodeReplay, type ReplayedRun } from './replay.ts';
import { SimulationError } from './simulation-error.ts';

const SEEDS = 100;
const NODES = 3;
const SAFETY_MS = 3_000;
const REPLAY_VARIABLE = 'BELLWETHER_REPLAY';

/** Totals of the successful runs, so that a test can assert that something happened. */
export interface SimulationReport {
  readonly seeds: number;
  /** Client commands and queries, by outcome. */
  readonly operations: OperationCounts;
  /** Number of executed commands. */
  readonly commands: number;
  readonly elections: number;
  /** Number of injections of each kind of fault. */
  readonly faults: Readonly<Record<string, number>>;
  readonly virtualMs: number;
  /** Equal for equal runs. */
  readonly digest: string;
}

/**
 * Runs a state machine on one simulated cluster per seed, with node crashes and pauses, network
 * faults and disk failures, while clients run the workload. The seed determines everything.
 *
 * It checks that every command has the same result on every node and on replay, that snapshots are
 * consistent and restore the state, that queries have no side effects, that the invariants hold,
 * and that the clients' history is linearizable and matches the model.
 *
 * @throws SimulationError with the failure and a minimized way to reproduce it
 * @throws ClusterError BAD_OPTIONS
 */
export function simulate<
  Command,
  Result,
  Query,
  Answer,
  Machine extends StateMachine<Command, Result, Query, Answer>,
>(
  options: MachineTest<Command, Result, Query, Answer, Machine> & MachineRunOptions,
): SimulationReport {
  checkOptions(options);
  const run = (given: SimulationOptions): SimulationResult =>
    runSeed({ ...given, application: machineApplication(options) });
  const results: SimulationResult[] = [];
  for (const asked of runsOf(options)) {
    const { faults, onLine } = options;
    const given: SimulationOptions = { ...asked, faults, onLine };
    const result = run(given);
    if (result.failure !== undefined) throw failureOf(given, result, run);
    results.push(result);
  }
  return reportOf(results);
}

function runsOf({ seeds = SEEDS, nodes, safetyMs, replay }: MachineRunOptions): ReplayedRun[] {
  const named = replay ?? process.env[REPLAY_VARIABLE] ?? '';
  if (named !== '') return [decodeReplay(named)];
  const list = typeof seeds === 'number' ? Array.from({ length: seeds }, (_, i) => i + 1) : seeds;
  const rest = { nodes: nodes ?? NODES, safetyMs: safetyMs ?? SAFETY_MS };
  return list.map((seed) => ({ seed, ...rest, clients: undefined, strikes: undefined }));
}

function failureOf(
  given: SimulationOptions,
  result: SimulationResult,
  run: (options: SimulationOptions) => SimulationResult,
): SimulationError {
  if (given.strikes !== undefined) return new SimulationError(result, result, 0);
  const silent = { ...given, onLine: undefined };
  const smaller = shrink(silent, result, run);
  return new SimulationError(result, smaller.result, smaller.runs);
}

function reportOf(results: readonly SimulationResult[]): SimulationReport {
  const sum = (of: (result: SimulationResult) => number): number =>
    results.reduce((total, result) => total + of(result), 0);
  const faults: Record<string, number> = {};
  for (const result of results) {
    for (const [name, count] of result.faults) faults[name] = (faults[name] ?? 0) + count;
  }
  return {
    seeds: results.length,
    operations: {
      done: sum(({ operations }) => operations.done),
      failed: sum(({ operations }) => operations.failed),
      indeterminate: sum(({ operations }) => operations.indeterminate),
    },
    commands: sum(({ commands }) => commands.done),
    elections: sum(({ elections }) => elections),
    faults,
    virtualMs: sum(({ virtualMs }) => virtualMs),
    digest: results.map(({ digest }) => digest).join(' '),
  };
}
