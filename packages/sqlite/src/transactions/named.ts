/* Runs a function of the `transactions` option on this replica, and logs only its SQL. */
import { realTime } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { unknownFunction } from '../function-gate.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';
import { isCostly } from '../machine/rehearsals.ts';
import type { OpenReplica } from '../open-replica.ts';
import { statementsWithPuts, takingPuts } from '../outbox/puts.ts';
import { inSteps } from '../replica.ts';
import type { CommandOf } from '../sql/command-codec.ts';
import { argumentsCodec, transactionCommand } from '../sql/commands.ts';
import type { Caller } from '../sql/counters.ts';
import { parametersOf } from '../sql/parameters.ts';
import type { Step, StepOutcome } from '../sql/rehearsal.ts';
import { type FunctionCall, FunctionFailed, runFunction } from '../sql/transaction.ts';
import { type RunStatement, TransactionEnded } from '../sql/transaction.ts';
import { isBlocked, type Outcome } from '../sql/writer.ts';
import type { Call, WriteOptions } from '../writes/write-queue.ts';
import { Attempt } from './attempt.ts';
import type { Draft } from './draft.ts';
import { statementsWithLargeValues } from './large-values.ts';
import { stepOf } from './session.ts';

/** A synchronous statement blocks the event loop, so one that may not end is tried elsewhere first. */
class Suspect extends Error {
  readonly step: Step;

  constructor(step: Step) {
    super('the transaction function will be run again');
    this.step = step;
  }
}

export async function runNamed(
  replica: OpenReplica,
  name: string,
  args: readonly unknown[],
  options: WriteOptions,
  caller: Caller | undefined,
): Promise<Outcome> {
  const { transactions } = replica.machine;
  if (typeof name !== 'string' || !Object.hasOwn(transactions, name)) {
    throw unknownFunction(name, Object.keys(transactions));
  }
  const command = transactionCommand(name, args);
  const body = transactions[name]!;
  const newCall = () => ({
    name,
    body: (...all: Parameters<FunctionCall['body']>) =>
      replica.writes.refusing(() => takingPuts(replica.outbox, all[0], () => body(...all))),
    args: argumentsCodec.decode(command.args),
  });
  const call = { options, beganMs: realTime.nowMs() };
  const turn = replica.writes.newTurn(options);
  for (;;) {
    let tookMs = 0;
    let attempt: Attempt | undefined;
    try {
      attempt = await Attempt.begin(replica, turn, call);
      const beganMs = realTime.nowMs();
      const outcome = await rehearse(attempt, newCall, caller, replica);
      tookMs = Math.ceil(realTime.nowMs() - beganMs);
      await attempt.commit(outcome.ok ? 'keep' : 'undo', call);
      return outcome;
    } catch (error) {
      attempt?.abandon();
      // A function blocks the renewals, so its next run needs a lease that outlasts it.
      turn.leaseMs = TRANSACTION_LIMITS.leaseMs + 2 * tookMs;
      if (isSqlError(error, 'TRANSACTION_CONFLICT')) continue;
      if (!isClusterError(error, 'VERSION_NOT_SUPPORTED')) throw error;
      const outcome = await runEverywhere(replica, command, call);
      if (!isBlocked(outcome)) return outcome;
    }
  }
}

async function rehearse(
  attempt: Attempt,
  newCall: () => FunctionCall,
  caller: Caller | undefined,
  { outbox }: OpenReplica,
): Promise<Outcome> {
  /** The texts and positions of the statements that have been tried. */
  const tried = new Set<string | number>();
  const countersFor = (step: Step) => attempt.countersStep([step], caller);
  for (;;) {
    try {
      return await attempt.rehearse((rehearsals, job) =>
        rehearsals.runBlocking(job, (run) => {
          const statements = statementsOn(job.draft, tried, run, countersFor);
          const unlimited = statementsWithLargeValues(statements);
          return outcomeOf(newCall(), job.draft, statementsWithPuts(unlimited, outbox));
        }),
      );
    } catch (error) {
      if (!(error instanceof Suspect)) throw error;
      tried.add(error.step.sql).add(attempt.draft.steps.length);
      await attempt.run([error.step]);
      attempt.restart();
    }
  }
}

function outcomeOf(call: FunctionCall, draft: Draft, run: RunStatement): Outcome {
  try {
    return {
      ok: true,
      value: runFunction(call, draft.header.timeMs, run),
      counters: draft.counters,
    };
  } catch (error) {
    if (error instanceof FunctionFailed) return { ok: false, error: error.cause };
    throw error;
  }
}

function statementsOn(
  draft: Draft,
  tried: ReadonlySet<string | number>,
  run: (step: Step, isTried: boolean) => StepOutcome,
  countersFor: (step: Step) => Step | undefined,
): RunStatement {
  return (mode, sql, args) => {
    const step = stepOf({ sql, params: parametersOf(args) }, mode);
    draft.reserve(step);
    const counters = countersFor(step);
    let outcome: StepOutcome;
    try {
      if (counters !== undefined) run(counters, true);
      outcome = run(step, tried.has(step.sql) || tried.has(draft.steps.length));
    } catch (error) {
      const cause = isCostly(error) ? new Suspect(step) : error;
      throw new TransactionEnded('the transaction has ended', { cause });
    }
    if (outcome.ok) return outcome.value;
    throw outcome.error;
  };
}

/** While a member has version 1, the log carries the call, and every replica runs the function. */
async function runEverywhere(
  { cluster, gate, writes }: OpenReplica,
  command: CommandOf<'transaction'>,
  call: Call,
): Promise<Outcome> {
  const { name } = command;
  if (!gate.isSupported(name)) {
    const what = `the transaction "${name}"`;
    await inSteps(what, writes.optionsOf(call), (signal) => gate.awaitSupport(name, signal));
  }
  return cluster.propose(command, writes.optionsOf(call));
}
