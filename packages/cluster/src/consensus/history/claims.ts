import { identityIn, type Identity } from '@bellwether/storage';
import { isRecord } from '../../shared/membership/json.ts';

/**
 * A node's description of its data, sent in the handshake and whenever it changes.
 *
 * - empty: it has no data, and may become part of any history.
 * - initial: it has an initial snapshot, on which no cluster was bootstrapped as far as it knows.
 * - proposed: it has a first entry, not known to be committed. Such a log has no commands.
 * - unnamed: it has committed data from before the cluster had an identity.
 * - named: the identity is committed.
 */
export interface Claim {
  readonly state: 'empty' | 'initial' | 'proposed' | 'unnamed' | 'named';
  readonly identity?: Identity | undefined;
  /** Only in a hello: the callee has taken part in this history. Older releases omit it. */
  readonly hasMetCallee?: true;
}

const STATES = ['empty', 'initial', 'proposed', 'unnamed', 'named'] as const;

/** A node without an identity is indistinguishable from a member of the replaced history. */
export const replacesAnother = (identity: Identity | undefined): boolean =>
  identity?.origin === 'restore' || identity?.origin === 'recovery';

export const encodeClaim = (claim: Claim): string => JSON.stringify(claim);

/** Returns undefined if the peer sent no claim that this release understands. */
export function decodeClaim(text: string | undefined): Claim | undefined {
  try {
    return text === undefined ? undefined : claimIn(JSON.parse(text));
  } catch {
    return undefined;
  }
}

export function claimIn(value: unknown): Claim | undefined {
  if (!isRecord(value)) return undefined;
  const state = STATES.find((name) => name === value['state']);
  const met = value['hasMetCallee'] === true && { hasMetCallee: true as const };
  return state && { state, identity: identityIn(value['identity']), ...met };
}

export const hasCommitted = ({ state }: Claim): boolean => state === 'named' || state === 'unnamed';

/**
 * True if two nodes hold different histories, and so must not communicate.
 *
 * @param other undefined for a node of a release without identities
 */
export function areForeign(own: Claim, other: Claim | undefined): boolean {
  if (other === undefined) return replacesAnother(own.identity);
  if (own.state === 'empty' || other.state === 'empty') return false;
  if (own.state === 'named' && other.state === 'named') {
    return own.identity?.id !== other.identity?.id;
  }
  if (isOlderThanIdentity(own)) return !mayContinueOlder(other);
  if (isOlderThanIdentity(other)) return !mayContinueOlder(own);
  return !haveSameBase(own.identity, other.identity);
}

/** The beginning of such a history is not recorded. */
function isOlderThanIdentity({ state, identity }: Claim): boolean {
  return identity === undefined ? state === 'unnamed' : identity.origin === 'upgrade';
}

/** An older release may have bootstrapped on the same import, or have won the first election. */
function mayContinueOlder(claim: Claim): boolean {
  if (isOlderThanIdentity(claim)) return true;
  return claim.state !== 'named' && !replacesAnother(claim.identity);
}

/** An initial snapshot that an older release wrote has an index, but no name. */
function haveSameBase(one: Identity | undefined, other: Identity | undefined): boolean {
  if (one?.baseIndex !== other?.baseIndex) return false;
  return one?.base === undefined || other?.base === undefined || one.base === other.base;
}

/** Formats a claim for messages: `history 3f2a9c01d4e7 (restore)`. */
export function describeClaim(claim: Claim | undefined): string {
  if (claim === undefined) return 'data of a release without cluster identities';
  const { state, identity } = claim;
  if (state === 'empty') return 'no data';
  if (identity === undefined) return 'data without a cluster identity';
  const { id, origin, base } = identity;
  if (state === 'named') return `history ${id} (${origin})`;
  const named = base === undefined ? '' : ` ${base.slice(0, 12)}`;
  return origin === 'bootstrap' ? 'a new, empty history' : `the data of ${origin}${named}`;
}
