import type { EntryKind, ReadBasis, Role } from '@bellwether/raft';
import { ClusterError } from '../errors.ts';

/* Numbers on the wire: the position in these lists. New ones come last. */

const ENTRY_KINDS = ['command', 'noop', 'membership'] as const satisfies readonly EntryKind[];

const READ_BASES = ['quorum', 'lease'] as const satisfies readonly ReadBasis[];

const ROLES = [
  'follower',
  'preCandidate',
  'candidate',
  'leader',
] as const satisfies readonly Role[];

/** Number on the wire of an entry's kind. */
export const entryKindCode = (kind: EntryKind): number =>
  kind === ENTRY_KINDS[0] ? 0 : ENTRY_KINDS.indexOf(kind);

/** The kind behind a number on the wire; throws PEER_PROTOCOL for an unknown one. */
export function entryKindOf(code: number): EntryKind {
  const kind = ENTRY_KINDS[code];
  if (kind === undefined) throw new ClusterError('PEER_PROTOCOL', `unknown entry kind ${code}`);
  return kind;
}

/** Number on the wire of a node's role. */
export const roleCode = (role: Role): number => ROLES.indexOf(role);

/** The role behind a number on the wire; throws PEER_PROTOCOL for an unknown one. */
export function roleOf(code: number): Role {
  const role = ROLES[code];
  if (role === undefined) throw new ClusterError('PEER_PROTOCOL', `unknown role ${code}`);
  return role;
}

/** Number on the wire of what a read relies on. */
export const readBasisCode = (basis: ReadBasis): number => READ_BASES.indexOf(basis);

/** What a read relies on, behind a number on the wire; throws PEER_PROTOCOL for an unknown one. */
export function readBasisOf(code: number): ReadBasis {
  const basis = READ_BASES[code];
  if (basis === undefined) throw new ClusterError('PEER_PROTOCOL', `unknown read basis ${code}`);
  return basis;
}
