import { saslOperation } from '../operations/catalogue.ts';
import { EMPTY } from '../operations/results.ts';
import type { SaslCredential } from '../options.ts';
import { answerChallenge } from './digest-md5.ts';
import { submitOwn } from './request.ts';
import type { RequestQueue } from './request-queue.ts';

/**
 * Proves who the client is by SASL DIGEST-MD5, before anything else is sent on a connection.
 * Rejects with `authFailed` when the server does not believe it.
 */
export async function authenticate(
  queue: RequestQueue,
  credential: SaslCredential,
  deadlineMs: number,
): Promise<void> {
  const challenge = await submitOwn(queue, saslOperation, EMPTY, deadlineMs);
  await submitOwn(queue, saslOperation, answerChallenge(challenge, credential), deadlineMs);
}
