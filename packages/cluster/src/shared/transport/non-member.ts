/*
 * A node refuses a caller as a non-member only while it has a leader, so this refusal proves that a
 * cluster exists. Every release words it the same way: the text is part of the protocol.
 */
import type { NodeId } from '@bellwether/raft';

export const nonMemberRefusal = (caller: NodeId): string =>
  `node ${caller} is not a member known here`;

/** Another fault of the caller may precede it. */
export const refusesAsNonMember = (reason: string | undefined, caller: NodeId): boolean =>
  reason?.endsWith(nonMemberRefusal(caller)) === true;
