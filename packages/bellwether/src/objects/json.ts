import { inspect } from 'node:util';
import { describeJsonLoss, kindOf } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';

/**
 * Encodes a user's value. Throws BAD_OPTIONS if JSON cannot represent it, and PROPOSAL_TOO_LARGE if
 * it exceeds `bytesMax`. `what` names the value in the message.
 */
export function encodeJson(value: unknown, what: string, bytesMax: number): Buffer {
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch (cause) {
    const message = `${what} cannot be stored as JSON: ${messageOf(cause)}`;
    throw new ClusterError('BAD_OPTIONS', message, { cause });
  }
  if (text === undefined) {
    throw new ClusterError('BAD_OPTIONS', `${what} is ${kindOf(value)}, which JSON cannot store`);
  }
  const bytes = Buffer.from(text);
  if (bytes.length <= bytesMax) return bytes;
  const message = `${what} has ${bytes.length} bytes as JSON, but the limit is ${bytesMax}`;
  throw new ClusterError('PROPOSAL_TOO_LARGE', message);
}

/** Like `encodeJson`, but also refuses a value of which JSON would drop a part. */
export function encodeWhole(value: unknown, what: string, bytesMax: number): Buffer {
  const bytes = encodeJson(value, what, bytesMax);
  const loss = describeJsonLoss(value);
  if (loss !== undefined) throw new ClusterError('BAD_OPTIONS', `${what}: ${loss}`);
  return bytes;
}

const INNER_ERRORS_MAX = 10;

/** The message of anything that was thrown. */
export function messageOf(error: unknown): string {
  const { message, errors } = Object(error) as Partial<AggregateError>;
  // Node.js reports a refused connection as an AggregateError without a message.
  if (message !== '' || !Array.isArray(errors)) return ownMessageOf(error);
  return errors.slice(0, INNER_ERRORS_MAX).map(ownMessageOf).join('; ');
}

function ownMessageOf(error: unknown): string {
  const message = (error as Error | null | undefined)?.message;
  if (typeof message === 'string') return message;
  return typeof error === 'string' ? error : inspect(error);
}
