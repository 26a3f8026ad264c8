/* What nodes say to each other about their data, beside the log: JSON in UTF-8, rare and small. */
import type { EntryId, LogIndex, NodeId, Term } from '@bellwether/raft';
import { MEMBERS_MAX, TERM_MAX } from '@bellwether/raft';
import { isCount, isRecord, parseJson, writeJson } from '../membership/json.ts';
import { claimIn, type Claim } from './claims.ts';

/** The sender's claim has changed since the handshake. */
export interface Announcement {
  readonly kind: 'claim';
  readonly claim: Claim;
}

/** From a node with an empty disk. Repeated until it knows enough. */
export interface Inquiry {
  readonly kind: 'inquiry';
  /** Returned in the report. Names the asker's run and round. */
  readonly round: string;
  /** The leader of that term is to append an entry, unless it has one after that index. */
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
  /** It also knows that the first of them is committed. */
  readonly isEstablished: boolean;
  /** The sender may lack what it has promised. */
  readonly hasAmnesia: boolean;
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

export type HistoryWord = Announcement | Inquiry | Report;

export const encodeHistoryWord = (word: HistoryWord): Uint8Array => writeJson(word);

/** Undefined when these bytes are not such a message. */
export function decodeHistoryWord(bytes: Uint8Array): HistoryWord | undefined {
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
