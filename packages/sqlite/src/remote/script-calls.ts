import { ClusterError, type IncomingCall } from '@bellwether/cluster/internal';
import { sendBackup } from '../backup.ts';
import { isSqlError } from '../errors.ts';
import { proposeLoadStep } from '../import/load-steps.ts';
import type { OpenState } from '../machine/open-state.ts';
import { bringUpToDate } from '../migrations.ts';
import type { OpenReplica } from '../open-replica.ts';
import { ignore } from '../replica.ts';
import { classify } from '../sql/classify.ts';
import {
  argumentsCodec,
  batchCommand,
  type Command,
  callCodec,
  migrateCommand,
  scriptCommand,
} from '../sql/commands.ts';
import type { Counters } from '../sql/counters.ts';
import { badArgument } from '../sql/parameters.ts';
import { unbound } from '../sql/reader.ts';
import type { Outcome } from '../sql/writer.ts';
import { describeThrown } from '../thrown.ts';
import { runNamed } from '../transactions/named.ts';
import { ScriptFence } from '../writes/fenced.ts';
import { writeWithCounters } from '../writes/own-counters.ts';
import type { WriteOptions } from '../writes/write-queue.ts';
import { ChangeLog } from './change-log.ts';
import type { ReadRequest, Reply, Request } from './messages.ts';
import { ScriptSessions } from './script-sessions.ts';

/** Runs the calls of scripts on one replica of a database. */
export class ScriptCalls {
  readonly #replica: OpenReplica;
  readonly #changes: ChangeLog;
  readonly #sessions: ScriptSessions;
  /** Backups take turns, because each needs a copy on the disk. */
  #backups: Promise<unknown> = Promise.resolve();

  constructor(replica: OpenReplica) {
    this.#replica = replica;
    this.#sessions = new ScriptSessions(replica);
    this.#changes = new ChangeLog(replica.machine);
  }

  /** @throws ClusterError */
  async serve(request: unknown, call: IncomingCall): Promise<void> {
    try {
      await this.#run(request as Request, call);
    } catch (error) {
      if (!isSqlError(error)) throw error;
      this.#reply(call, { thrown: describeThrown(error) });
    }
  }

  get #index(): number {
    return this.#replica.machine.state?.writer.appliedIndex ?? 0;
  }

  #reply(call: IncomingCall, reply: Omit<Reply, 'index'>): void {
    call.reply({ index: this.#index, ...reply } satisfies Reply);
  }

  async #run(request: Request, call: IncomingCall): Promise<void> {
    const { signal } = call;
    switch (request.type) {
      case 'get':
      case 'execute':
        return this.#read(request, call);
      case 'write': {
        const command = callCodec.decode(request.command);
        const fence = new ScriptFence().limit(request.validForMs);
        const options = { ...request.limits, withdrawn: signal, fence };
        return this.#replyToWrite(call, await this.#write(command, options, request.counters));
      }
      case 'begin':
      case 'steps':
      case 'extend':
      case 'commit':
      case 'rollback':
      case 'alive':
      case 'abandon':
        return this.#reply(call, { value: await this.#sessions.serve(request, call) });
      case 'load':
        return this.#reply(call, { value: await proposeLoadStep(this.#replica, request.step) });
      case 'change':
        return this.#reply(call, { value: await this.#change(request.after, signal) });
      case 'outbox':
        if (request.queue !== undefined) await this.#replica.outbox?.flush(request.queue);
        return this.#reply(call, {});
      case 'index':
        await this.#replica.cluster.readBarrier({ signal });
        return this.#reply(call, {});
      case 'backup': {
        const sent = this.#backups.then(() => sendBackup(this.#replica, call));
        this.#backups = sent.catch(ignore);
        return this.#reply(call, { value: await sent });
      }
      default:
        throw unknownCall();
    }
  }

  async #read(request: ReadRequest, call: IncomingCall): Promise<void> {
    const { sql, params } = unbound(request);
    if (!classify(sql).isQuery) throw badArgument('the statement is not a query: use run()');
    // The reads of one barrier run together, so each result must count before the next is built.
    const answer = ({ reads }: OpenState): boolean | Promise<boolean> => {
      if (!call.hasRoom) return false;
      const limits = { ...request.limits, signal: call.signal };
      const result = reads.read(request.type, sql, params, limits, this.#replica.clock);
      return result instanceof Promise ? result.then(send) : send(result);
    };
    const send = (value: unknown): boolean => {
      this.#reply(call, { value });
      return true;
    };
    const consistency = this.#index < request.seen ? undefined : request.consistency;
    const options = { signal: call.signal, consistency: consistency ?? 'linearizable' };
    const paced = (state: OpenState) => state.reads.pacer.run(call.signal, () => answer(state));
    while ((await this.#replica.cluster.read(paced, options)) !== true) await call.untilRoom();
  }

  /**
   * Builds the command again, so that only what this release accepts enters the log. Once it
   * is there, it counts against the limits until it ends, even if its script has gone.
   */
  async #write(
    command: Command,
    limits: WriteOptions,
    counters: Counters | undefined,
  ): Promise<Outcome> {
    const replica = this.#replica;
    switch (command.kind) {
      case 'statements': {
        const batch = batchCommand(command.statements.map(unbound));
        return writeWithCounters(replica, batch, limits, counters);
      }
      case 'script':
        return writeWithCounters(replica, scriptCommand(command.sql), limits, counters);
      case 'transaction':
        return runNamed(
          replica,
          command.name,
          argumentsCodec.decode(command.args),
          limits,
          counters && { counters },
        );
      case 'migrate': {
        const migration = migrateCommand(command.number, command.name, command.sql);
        const log = replica.attached?.log ?? ignore;
        await bringUpToDate(replica, [migration], {
          importFrom: undefined,
          signal: undefined,
          log,
        });
        return { ok: true, value: undefined };
      }
      default:
        throw unknownCall();
    }
  }

  #replyToWrite(call: IncomingCall, outcome: Outcome): void {
    if (!outcome.ok) return this.#reply(call, { thrown: describeThrown(outcome.error) });
    try {
      this.#reply(call, { value: outcome.value, counters: outcome.counters });
    } catch (cause) {
      const message =
        'the transaction was executed, but its result cannot be sent to a script. Return plain ' +
        `data: ${(cause as Error).message}`;
      throw new ClusterError('BAD_COMMAND', message, { indeterminate: true });
    }
  }

  async #change(after: number, signal: AbortSignal): Promise<unknown> {
    if (after > this.#index) await this.#replica.cluster.readBarrier({ signal });
    // An index that the log has not reached is that of an earlier database with this name.
    return this.#changes.after(after > this.#index ? 0 : after, signal);
  }
}

const unknownCall = (): ClusterError =>
  new ClusterError('VERSION_NOT_SUPPORTED', 'unknown call of a database: upgrade the replicas');
