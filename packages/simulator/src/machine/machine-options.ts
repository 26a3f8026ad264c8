import type { CommandContext, ReadConsistency, StateMachine } from '@bellwether/cluster';
import type { Fault } from '../nemesis/cluster.ts';
import type { RandomSource } from '../random.ts';

/** A client's next operation. */
export type WorkloadStep<Command, Query> =
  | { readonly command: Command }
  | {
      readonly query: Query;
      /** If omitted, it is chosen at random, and is usually linearizable. */
      readonly consistency?: ReadConsistency;
    };

/** The inputs of a workload, which are determined by the seed. */
export interface WorkloadContext {
  readonly random: RandomSource;
  /** The number of the acting client, from 1. */
  readonly client: number;
  /** The number of this step for the client, from 1. */
  readonly step: number;
}

/**
 * A reference implementation, as simple as possible, that receives the same commands in the same
 * order. It must throw CommandRejected wherever the state machine should.
 */
export interface MachineModel<Command, Result, Query, Answer> {
  apply(command: Command, context: CommandContext): Result;
  /** If omitted, answers are compared only with a replay of the state machine. */
  query?(query: Query): Answer;
}

/** A state machine with its workload and invariants. */
export interface MachineTest<
  Command,
  Result,
  Query,
  Answer,
  Machine extends StateMachine<Command, Result, Query, Answer>,
> {
  /** Creates an empty state machine. Called on each start of each node. */
  readonly stateMachine: () => Machine & StateMachine<Command, Result, Query, Answer>;
  /** Returns a client's next operation. Use only the context's `random`, so that seeds replay. */
  readonly workload: (context: WorkloadContext) => WorkloadStep<Command, Query>;
  /** Creates the reference implementation. Called once per run. */
  readonly model?: () => MachineModel<Command, Result, Query, Answer>;
  /** Checks run after every batch of commands. A check fails if it returns false or throws. */
  readonly invariants?: Readonly<Record<string, (machine: Machine) => unknown>>;
}

/** Options that control the simulated runs. */
export interface MachineRunOptions {
  /** A number of seeds, starting at 1, or a list of seeds. Default: 100. */
  readonly seeds?: number | readonly number[];
  /** Number of voters. Default: 3. */
  readonly nodes?: number;
  /** Length of the fault phase, in ms of virtual time. Default: 3,000. */
  readonly safetyMs?: number;
  /** The enabled kinds of fault. Default: all. */
  readonly faults?: readonly Fault[];
  /** The replay string from a failure. Default: the environment variable BELLWETHER_REPLAY. */
  readonly replay?: string;
  /** Receives every line of the event log. */
  readonly onLine?: (line: string) => void;
}
