import type { EntryKind, ReadBasis, Role } from '@bellwether/raft';
import { ClusterError } from '../errors.ts';
import { HAND_OVER_REASONS, type HandOverReason } from '../failover/failover.ts';

/* The wire code of a value is its position in these lists. Add new values at the end. */

const ENTRY_KINDS = ['command', 'noop', 'membership'] as const satisfies readonly EntryKind[];

const READ_BASES = ['quorum', 'lease'] as const satisfies readonly ReadBasis[];

const ROLES = [
  'follower',
  'preCandidate',
  'candidate',
  'leader',
] as const satisfies readonly Role[];

export const entryKindCode = (kind: EntryKind): number =>
  kind === ENTRY_KINDS[0] ? 0 : ENTRY_KINDS.indexOf(kind);

/** Throws PEER_PROTOCOL for an unknown code. */
export function entryKindOf(code: number): EntryKind {
  const kind = ENTRY_KINDS[code];
  if (kind === undefined) throw new ClusterError('PEER_PROTOCOL', `unknown entry kind ${code}`);
  return kind;
}

export const roleCode = (role: Role): number => ROLES.indexOf(role);

/** Throws PEER_PROTOCOL for an unknown code. */
export function roleOf(code: number): Role {
  const role = ROLES[code];
  if (role === undefined) throw new ClusterError('PEER_PROTOCOL', `unknown role ${code}`);
  return role;
}

export const readBasisCode = (basis: ReadBasis): number => READ_BASES.indexOf(basis);

/** Throws PEER_PROTOCOL for an unknown code. */
export function readBasisOf(code: number): ReadBasis {
  const basis = READ_BASES[code];
  if (basis === undefined) throw new ClusterError('PEER_PROTOCOL', `unknown read basis ${code}`);
  return basis;
}

export const reasonCodeOf = (reason: HandOverReason | undefined): number =>
  reason === undefined ? 0 : HAND_OVER_REASONS.indexOf(reason) + 1;

/** A reason only explains a failover, so an unknown one is no error. */
export const reasonOf = (code: number): HandOverReason | undefined => HAND_OVER_REASONS[code - 1];
