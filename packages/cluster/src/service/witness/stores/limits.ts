import { assert } from '../../../shared/assert.ts';
import { WITNESS_LIMITS } from '../../../shared/witness/limits.ts';

/** Limits of the built-in witnesses. Names include the unit. */
export const STORE_LIMITS = {
  /** Above the largest object that etcd stores by default. */
  responseBytesMax: 2 * 1024 * 1024,
  /** An idle connection is closed before a load balancer would drop it in silence. */
  idleConnectionMs: 10_000,
  /** Writes in one call, while others change the rest of the object. */
  writesMax: 5,
  statementTimeoutMs: 3_000,
  /** Connections inside the program's transactions that one request passes over. */
  occupiedMax: 100,
  /** They return to the pool if it has no other within this time. */
  holdOccupiedMs: 250,
  keyCharactersMax: 255,
} as const;

const { renewMs, requestTimeoutMs } = WITNESS_LIMITS;
assert(renewMs < STORE_LIMITS.idleConnectionMs, 'renewals share one connection');
assert(STORE_LIMITS.statementTimeoutMs < requestTimeoutMs, 'no statement outlasts its caller');
