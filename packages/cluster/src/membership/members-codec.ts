/*
 * Encodes members as the context of a membership entry: JSON with the fields of `Members` and the
 * cluster's `identity`. It is small and rarely parsed, and can be read in a raw log.
 */
import { decodeMembership } from '@bellwether/raft';
import { identityIn, type Identity } from '@bellwether/storage';
import { isCount, isMembers, isRecord, parseJson, writeJson } from './json.ts';
import { problemsInMembers } from './members-check.ts';
import type { Members } from './members.ts';

/** @param previous the context that this one replaces, whose identity it keeps */
export function encodeMembers(members: Members, previous?: Uint8Array): Uint8Array {
  return writeJson({ ...members, identity: identityInContext(previous) });
}

export function identityInContext(context: Uint8Array | undefined): Identity | undefined {
  const value = context && parseJson(context);
  const identity = isRecord(value) ? identityIn(value['identity']) : undefined;
  return identity?.id === undefined ? undefined : identity;
}

export function withIdentity(context: Uint8Array, identity: Identity): Uint8Array {
  return writeJson({ ...decodeMembers(context), identity });
}

/** Returns undefined if the context is missing or was not written by Bellwether. */
export function decodeMembers(context: Uint8Array | undefined): Members | undefined {
  return context === undefined ? undefined : readMembers(parseJson(context));
}

/** Validates parsed JSON as members. Returns undefined if it is invalid. */
export function readMembers(value: unknown): Members | undefined {
  if (!isRecord(value)) return undefined;
  const { version, timeMs, changeId, members, leaving } = value;
  if (!isCount(version) || !isCount(timeMs) || typeof changeId !== 'string') return undefined;
  if (!isMembers(members) || !isMembers(leaving) || problemsInMembers(members).length > 0)
    return undefined;
  return { version, timeMs, changeId, members, leaving };
}

/** The members that a membership entry names, if any. */
export function membersInEntry(data: Uint8Array): Members | undefined {
  const decoding = decodeMembership(data);
  return decoding.outcome === 'decoded' ? decodeMembers(decoding.membership.context) : undefined;
}
