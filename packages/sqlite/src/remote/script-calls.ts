import { NO_OPTIONS } from '@bellwether/basics';
import { ClusterError, type IncomingCall } from '@bellwether/cluster/internal';
import { sendBackup } from '../backup.ts';
import { isSqlError } from '../errors.ts';
import type { OpenState } from '../machine/open-state.ts';
import { bringUpToDate } from '../migrations.ts';
import type { OpenReplica } from '../open-replica.ts';
import { proposeTransaction } from '../queries.ts';
import { ignore } from '../replica.ts';
import { classify } from '../sql/classify.ts';
import type { BoundStatement } from '../sql/command-codec.ts';
import {
  argumentsCodec,
  batchCommand,
  type Command,
  commandCodec,
  migrateCommand,
  scriptCommand,
} from '../sql/commands.ts';
import { badArgument } from '../sql/parameters.ts';
import type { Outcome } from '../sql/writer.ts';
import type { Statement } from '../types.ts';
import { ChangeLog } from './change-log.ts';
import { describeThrown, type ReadRequest, type Reply, type Request } from './messages.ts';

/** Runs the calls of scripts on one replica of a database. */
export class ScriptCalls {
  readonly #replica: OpenReplica;
  readonly #changes: ChangeLog;
  /** Backups take turns, because each needs a copy on the disk. */
  #backups: Promise<unknown> = Promise.resolve();

  constructor(replica: OpenReplica) {
    this.#replica = replica;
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
      case 'write':
        return this.#replyToWrite(call, await this.#write(commandCodec.decode(request.command)));
      case 'change':
        return this.#reply(call, { value: await this.#change(request.after, signal) });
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
    const answer = ({ reader }: OpenState): boolean => {
      if (!call.hasRoom) return false;
      this.#reply(call, { value: reader[request.type](sql, params) });
      return true;
    };
    const consistency = this.#index < request.seen ? undefined : request.consistency;
    const options = { signal: call.signal, consistency: consistency ?? 'linearizable' };
    while ((await this.#replica.cluster.read(answer, options)) !== true) await call.untilRoom();
  }

  /**
   * Builds the command again, so that only what this release accepts enters the log. It has no
   * signal, because a write counts against the limits until it ends, even if its script has gone.
   */
  async #write(command: Command): Promise<Outcome> {
    const replica = this.#replica;
    switch (command.kind) {
      case 'statements':
        return replica.cluster.propose(batchCommand(command.statements.map(unbound)));
      case 'script':
        return replica.cluster.propose(scriptCommand(command.sql));
      case 'transaction':
        return proposeTransaction(
          replica,
          command.name,
          [...argumentsCodec.decode(command.args)],
          NO_OPTIONS,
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
      this.#reply(call, { value: outcome.value });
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

function unbound({ sql, values }: BoundStatement): Statement {
  const { names, isPositional } = classify(sql).placeholders;
  if (isPositional) return { sql, params: values };
  return { sql, params: Object.fromEntries(names!.map((name, at) => [name, values[at]!])) };
}

const unknownCall = (): ClusterError =>
  new ClusterError('VERSION_NOT_SUPPORTED', 'unknown call of a database: upgrade the replicas');
