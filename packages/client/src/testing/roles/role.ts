import type { Client } from '../../client.ts';
import { isClientError } from '../../errors.ts';
import type { Judge } from '../judge.ts';

/** The context in which a role runs. */
export interface Stage {
  readonly client: Client;
  /** Zero-based index of this client. */
  readonly index: number;
  readonly clients: number;
  readonly judge: Judge;
  /** In [0, 1). */
  readonly random: () => number;
  /** Aborts when the soak test ends. */
  readonly signal: AbortSignal;
}

/** A repeated use of one recipe by a client. */
export interface Role {
  readonly name: string;
  readonly step: () => Promise<void>;
  /** Releases the role's resources after the last step. */
  readonly end?: () => Promise<void> | void;
  /** Checks the state after healing. Returns a description of the problem, if any. */
  readonly settled?: () => Promise<string | undefined> | string | undefined;
}

/** Errors that faults explain. */
export function isExpected(error: unknown): boolean {
  if (!isClientError(error)) return false;
  return error.retryable || error.indeterminate || error.code === 'lost' || isExpiry(error);
}

function isExpiry(error: unknown): boolean {
  return isClientError(error, 'sessionExpired');
}

/** Returns `unknown` if the failed write may have been applied, otherwise undefined. */
export function outcomeOf(error: unknown): 'unknown' | undefined {
  return isClientError(error) && error.indeterminate ? 'unknown' : undefined;
}

/** Returns wait options: usually without a timeout, sometimes with one that expires mid-call. */
export function waitOptions({ random, signal }: Stage): {
  signal: AbortSignal;
  timeoutMs?: number;
} {
  return random() < 0.15 ? { signal, timeoutMs: 1 + random() * 300 } : { signal };
}
