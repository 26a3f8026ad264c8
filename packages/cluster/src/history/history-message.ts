/* Messages about the nodes' data, exchanged outside the log. Rare and small, so they are JSON. */
import type { EntryId, LogIndex, NodeId, Term } from '@bellwether/raft';
import { MEMBERS_MAX, TERM_MAX } from '@bellwether/raft';
import { isCount, isRecord, parseJson, writeJson } from '../membership/json.ts';
import { claimIn, type Claim } from './claims.ts';

/** The sender's claim has changed since the handshake. */
export interface Announcement {
  readonly kind: 'claim';
  readonly claim: Claim;
}

/** Sent by a node with an empty disk, and repeated until it knows enough. */
export interface Inquiry {
  readonly kind: 'inquiry';
  /** Identifies the sender's run and round. Echoed in the report. */
  readonly round: string;
  /** Asks the leader of that term to append an entry, unless it has one after that index. */
  readonly fence?: EntryId | undefined;
}

/** The answer to an inquiry. */
export interface Report {
  readonly kind: 'report';
  readonly round: string;
  readonly term: Term;
  readonly isLeader: boolean;
  readonly last: EntryId;
  readonly commit: LogIndex;
  /** The sender has entries, or has had some. */
  readonly hasHistory: boolean;
  /** The sender also knows that the first of them is committed. */
  readonly isEstablished: boolean;
  /** The sender may have lost votes or entries that it acknowledged. */
  readonly hasAmnesia: boolean;
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

export type HistoryPayload = Announcement | Inquiry | Report;

export const encodeHistoryPayload = (payload: HistoryPayload): Uint8Array => writeJson(payload);

/** Returns undefined for a malformed message. */
export function decodeHistoryPayload(bytes: Uint8Array): HistoryPayload | undefined {
  const value = parseJson(bytes);
  if (!isRecord(value)) return undefined;
  const { kind, round, fence } = value;
  if (kind === 'claim') {
    const claim = claimIn(value['claim']);
    return claim && { kind, claim };
  }
  if (typeof round !== 'string') return undefined;
  if (kind === 'inquiry') return { kind, round, fence: isEntryId(fence) ? fence : undefined };
  return kind === 'report' ? readReport(round, value) : undefined;
}

function readReport(round: string, value: Record<string, unknown>): Report | undefined {
  const { term, last, commit, voters, votersOutgoing, learners } = value;
  if (!isTerm(term) || !isEntryId(last) || !isCount(commit)) return undefined;
  if (!isIds(voters) || !isIds(votersOutgoing) || !isIds(learners)) return undefined;
  const flags = {
    isLeader: value['isLeader'] === true,
    hasHistory: value['hasHistory'] === true,
    isEstablished: value['isEstablished'] === true,
    hasAmnesia: value['hasAmnesia'] !== false,
  };
  return { kind: 'report', round, term, last, commit, voters, votersOutgoing, learners, ...flags };
}

const isTerm = (value: unknown): value is Term => isCount(value) && value <= TERM_MAX;

const isEntryId = (value: unknown): value is EntryId =>
  isRecord(value) && isCount(value['index']) && isTerm(value['term']);

const isIds = (value: unknown): value is NodeId[] =>
  Array.isArray(value) && value.length <= MEMBERS_MAX && value.every(isCount);
