import { randomUUID } from 'node:crypto';
import { onceAborted, realTime } from '@bellwether/basics';
import { ClusterError, type IncomingCall } from '@bellwether/cluster/internal';
import { SqlError } from '../errors.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';
import { ignore, type Replica } from '../replica.ts';
import { unbound } from '../sql/reader.ts';
import type { Step } from '../sql/rehearsal.ts';
import { isSavepoint } from '../sql/steps.ts';
import { LocalSession } from '../transactions/local-session.ts';
import { stepOf } from '../transactions/session.ts';
import { ScriptFence } from '../writes/fenced.ts';
import type { Begun, SessionRequest } from './messages.ts';

interface Open {
  readonly id: string;
  readonly session: LocalSession;
  readonly fence: ScriptFence;
  readonly release: () => void;
  /** A script that is frozen or cut off must not hold the lock until a long time limit. */
  readonly silence: NodeJS.Timeout;
}

/** The open transactions of scripts. A connection is known by its signal, and has at most one. */
export class ScriptSessions {
  readonly #replica: Replica;
  readonly #open = new WeakMap<AbortSignal, Open>();

  constructor(replica: Replica) {
    this.#replica = replica;
  }

  async serve(request: SessionRequest, call: IncomingCall): Promise<unknown> {
    const connection = call.signal;
    if (request.type === 'begin') {
      const fence = new ScriptFence();
      const options = {
        ...request.limits,
        timeoutMs: request.timeoutMs,
        signal: connection,
        fence,
      };
      const { counters } = request;
      // The script measures the waits of its own writes.
      const beginner = { caller: counters && { counters }, hasWaitingWrites: () => false };
      const session = await LocalSession.begin(this.#replica, options, beginner);
      const release = holdFor(session, call);
      const id = randomUUID();
      const silence = realTime.setTimeout(
        () => session.abort(lost()),
        TRANSACTION_LIMITS.scriptSilenceMsMax,
      );
      this.#open.set(connection, { id, session, fence, release, silence: silence.unref() });
      const chosenMs = this.#replica.machine.timing.transactionLimitMs(options);
      return {
        id,
        timeMs: session.timeMs,
        timeoutMs: chosenMs ?? TRANSACTION_LIMITS.timeoutMs,
        isDefaultLimit: chosenMs === undefined,
      } satisfies Begun;
    }
    const open = this.#open.get(connection);
    if (open?.id !== request.id) throw lost();
    const { session, silence } = open;
    silence.refresh();
    if (request.type === 'alive') return session.signal.throwIfAborted();
    if (request.type === 'steps') return session.run(request.steps.map(checked));
    if (request.type === 'extend') return session.extend(request.timeoutMs);
    this.#open.delete(connection);
    open.release();
    open.fence.limit(request.validForMs);
    realTime.clearTimeout(silence);
    if (request.type !== 'abandon') return session.finish(request.type);
    return session.abort(new ClusterError('ABORTED', 'the transaction: aborted'));
  }
}

/** Lets the transaction finish if its replica is stopped. */
function holdFor(session: LocalSession, call: IncomingCall): () => void {
  try {
    const release = call.hold?.() ?? ignore;
    onceAborted(session.signal, release);
    return release;
  } catch (error) {
    session.abort(error);
    throw error;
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
