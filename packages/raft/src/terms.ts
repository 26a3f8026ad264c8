import { TERMS_PER_ELECTION } from './limits.ts';
import type { Term } from './types.ts';

/*
 * Terms come in blocks. The first term of a block has an election; the others are handed over. The
 * leader of a term may appoint the leader of the next one, once, and then steps down. So a term
 * still has at most one leader, which has everything committed earlier: its predecessor's whole
 * log.
 */

/** The first election term after `term`. */
export function electionTermAfter(term: Term): Term {
  return Math.ceil(term / TERMS_PER_ELECTION) * TERMS_PER_ELECTION + 1;
}

/** True if the leader of `term` is chosen by votes. */
export function isElectionTerm(term: Term): boolean {
  return term % TERMS_PER_ELECTION === 1;
}

/** True if the leader of `term` may appoint the leader of the next one. */
export function mayAppoint(term: Term): boolean {
  return !isElectionTerm(term + 1);
}
