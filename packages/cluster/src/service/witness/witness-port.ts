import { randomBytes } from 'node:crypto';
import { realTime } from '@bellwether/basics';
import { processNowMs } from '../../shared/leader-hold.ts';
import { WITNESS_LIMITS } from '../../shared/witness/limits.ts';
import type { Witness } from '../../shared/witness/witness.ts';
import type { WitnessPort } from './record-client.ts';

const MESSAGE_CHARACTERS_MAX = 600;

/** Calls a user's witness, whose methods may throw, hang or return anything. */
export function portOf(witness: Witness, stopped: AbortSignal): WitnessPort {
  return {
    description: witness.description ?? 'custom',
    nowMs: processNowMs,
    newId: () => randomBytes(8).toString('hex'),
    read: (onDone) =>
      call(stopped, onDone, async (signal) => {
        const value: unknown = (await witness.read({ signal })) ?? undefined;
        if (value === undefined || typeof value === 'string') return value;
        throw new Error(`read() must resolve with a string or undefined, not ${typeof value}`);
      }),
    compareAndSet: (expected, next, onDone) =>
      call(stopped, onDone, async (signal) => {
        const isSet: unknown = await witness.compareAndSet(expected, next, { signal });
        if (typeof isSet === 'boolean') return isSet;
        throw new Error(`compareAndSet() must resolve with true or false, not ${typeof isSet}`);
      }),
  };
}

/** Returns the function that cancels the call, as `stopped` does. It then does not call back. */
function call<Result>(
  stopped: AbortSignal,
  onDone: (result: Result | Error) => void,
  request: (signal: AbortSignal) => Promise<Result>,
): () => void {
  if (stopped.aborted) return () => {};
  const { requestTimeoutMs } = WITNESS_LIMITS;
  const controller = new AbortController();
  let isSettled = false;
  const settle = (then: () => void): void => {
    if (isSettled) return;
    isSettled = true;
    realTime.clearTimeout(timer);
    stopped.removeEventListener('abort', cancel);
    then();
  };
  const answer = (result: Result | Error): void => settle(() => onDone(result));
  const cancel = (): void => settle(() => controller.abort());
  const expire = (): void => {
    const error = new Error(`no answer within ${requestTimeoutMs} ms`);
    controller.abort(error);
    answer(error);
  };
  const timer = realTime.setTimeout(expire, requestTimeoutMs);
  stopped.addEventListener('abort', cancel);
  request(controller.signal).then(answer, (cause) => answer(new Error(textOf(cause))));
  return cancel;
}

/** A refused connection to a name with several addresses has a code, but no message. */
function textOf(cause: unknown): string {
  const { message, code } = Object(cause) as Record<string, unknown>;
  const text = [message, code, cause].find(
    (it): it is string => typeof it === 'string' && it !== '',
  );
  return (text ?? 'the request failed').replace(/\p{Cc}+/gu, ' ').slice(0, MESSAGE_CHARACTERS_MAX);
}
