import { randomUUID } from 'node:crypto';
import { ClusterError } from '@bellwether/cluster';
import { SqlError } from '../errors.ts';
import type { Replica } from '../replica.ts';
import { unbound } from '../sql/reader.ts';
import type { Step } from '../sql/rehearsal.ts';
import { isSavepoint } from '../sql/steps.ts';
import { LocalSession } from '../transactions/local-session.ts';
import { stepOf } from '../transactions/session.ts';
import type { Begun, SessionRequest } from './messages.ts';

/** The open transactions of scripts. A connection is known by its signal, and has at most one. */
export class ScriptSessions {
  readonly #replica: Replica;
  readonly #open = new WeakMap<
    AbortSignal,
    { readonly id: string; readonly session: LocalSession }
  >();

  constructor(replica: Replica) {
    this.#replica = replica;
  }

  async serve(request: SessionRequest, connection: AbortSignal): Promise<unknown> {
    if (request.type === 'begin') {
      const options = { ...request.limits, timeoutMs: request.timeoutMs, signal: connection };
      const session = await LocalSession.begin(this.#replica, options);
      const id = randomUUID();
      this.#open.set(connection, { id, session });
      const timeoutMs = this.#replica.machine.timing.transactionLimitMs(options);
      return { id, timeMs: session.timeMs, timeoutMs } satisfies Begun;
    }
    const open = this.#open.get(connection);
    if (open?.id !== request.id) throw lost();
    const { session } = open;
    if (request.type === 'steps') return session.run(request.steps.map(checked));
    if (request.type === 'extend') return session.extend(request.timeoutMs);
    this.#open.delete(connection);
    if (request.type !== 'abandon') return session.finish(request.type);
    return session.abort(new ClusterError('ABORTED', 'the transaction: aborted'));
  }
}

/** Only what this release accepts may enter the log. */
const checked = (step: Step): Step =>
  stepOf(isSavepoint(step) ? step : unbound(step), step.mode === 'first' ? 'first' : 'execute');

const lost = (): SqlError =>
  new SqlError(
    'TRANSACTION_CONFLICT',
    'the transaction was rolled back, because the script lost its replica: run it again',
  );
