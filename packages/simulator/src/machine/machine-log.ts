import type { CommandContext } from '@bellwether/cluster';
import type { LogIndex, NodeId } from '@bellwether/raft';
import { Violation } from '../invariants/violation.ts';
import { describe, isSame } from './values.ts';

/** The outcome of a command. */
export type MachineOutcome =
  | { readonly kind: 'done'; readonly result: unknown }
  | { readonly kind: 'rejected'; readonly reason: string };

/** A committed command, and its outcome on the first node that executed it. */
export interface LoggedCommand {
  readonly context: CommandContext;
  /** The number of the client operation. */
  readonly operation: number;
  /** The command as encoded by the codec. */
  readonly encoded: Uint8Array;
  readonly outcome: MachineOutcome;
  readonly nodeId: NodeId;
}

/** All committed commands of a run. Each must have the same outcome on every node. */
export class MachineLog {
  readonly #byIndex = new Map<LogIndex, LoggedCommand>();
  readonly #byOperation = new Map<number, LoggedCommand>();

  /** Records that a node executed a command. `command` is used in error messages. */
  onApplied(logged: LoggedCommand, command: unknown): void {
    const { index } = logged.context;
    const known = this.#byIndex.get(index);
    if (known === undefined) {
      this.#byIndex.set(index, logged);
      this.#byOperation.set(logged.operation, logged);
    } else if (!isSame(known.outcome, logged.outcome)) {
      throw new Violation(
        'stateMachine.results',
        `the command at index ${index} was ${describeOutcome(known.outcome)} on node ${known.nodeId}, and ` +
          `${describeOutcome(logged.outcome)} on node ${logged.nodeId}: ${describe(command)}`,
      );
    }
  }

  /** Returns undefined if the operation has not been executed on any node. */
  of(operation: number): LoggedCommand | undefined {
    return this.#byOperation.get(operation);
  }

  /** In the order of the log. */
  get commands(): readonly LoggedCommand[] {
    return [...this.#byIndex.values()].sort((a, b) => a.context.index - b.context.index);
  }
}

export function describeOutcome(outcome: MachineOutcome): string {
  return outcome.kind === 'done'
    ? `done with ${describe(outcome.result)}`
    : `rejected (${outcome.reason})`;
}
