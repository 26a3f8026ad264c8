import {
  bodyOfRequest,
  closeIn,
  CONFIG_PATH,
  type Coordinator,
  lastZxid,
  type Outcome,
  sessionOfRequest,
} from '@bellwether/coordination';
import {
  AddWatchMode,
  ErrorCode,
  type Identity,
  JuteReader,
  OpCode,
  readSetAclRequest,
  WatchEventType,
} from '@bellwether/protocol';
import { clientSessionId } from '../sessions/client-session-id.ts';
import type { AppliedCommand } from './apply-entry.ts';
import { POINT_IN_TIME_LIMITS } from './limits.ts';
import {
  type CHANGE_KINDS,
  compareTo,
  type HistoryRange,
  type PointInTime,
  type Position,
} from './point-in-time.ts';
import type { ReplayObserver, TreeHistory } from './tree-history.ts';

export type ChangeKind = (typeof CHANGE_KINDS)[number];

/** Changes of one kind that one session made without a pause. */
export interface Burst {
  readonly kind: ChangeKind;
  /** As its client knows it, in hexadecimal; 0x0 for the server. */
  readonly session: string;
  readonly first: Position;
  last: Position;
  count: number;
  /** The deepest path that covers all of the changed znodes. */
  path: string;
}

export interface ChangeQuery {
  /** Changes at this path and below it are listed. */
  readonly path: string;
  readonly since?: PointInTime | undefined;
  readonly kind?: ChangeKind | undefined;
  readonly limit: number;
}

export interface HistoryReport {
  readonly ranges: readonly HistoryRange[];
  /** The newest ones, oldest first. */
  readonly changes: readonly Burst[];
  /** How many earlier ones exceed the limit. */
  readonly omitted: number;
  /** Regardless of `limit`. */
  readonly largestDeletion: Burst | undefined;
}

/** Changes of znodes that `reader` could not read at the time are left out. */
export async function searchHistory(
  history: TreeHistory,
  query: ChangeQuery,
  reader: readonly Identity[],
): Promise<HistoryReport> {
  const collector = new BurstCollector(query, reader);
  await history.replay(query.since, collector);
  return { ranges: await history.ranges(), ...collector.result() };
}

const KIND_OF_EVENT: Readonly<Partial<Record<WatchEventType, ChangeKind>>> = {
  [WatchEventType.nodeCreated]: 'created',
  [WatchEventType.nodeDeleted]: 'deleted',
  [WatchEventType.nodeDataChanged]: 'data',
};

/** In a request's command: after its type, session and owner. */
const OP_CODE_AT = 13;

class BurstCollector implements ReplayObserver {
  readonly #query: ChangeQuery;
  readonly #reader: readonly Identity[];
  /** By kind and session, least recently changed first. */
  readonly #open = new Map<string, Burst>();
  #listed: Burst[] = [];
  #count = 0;
  #largest: Burst | undefined;
  #command = { timeMs: 0, session: 0 as number | bigint, isRequest: false };

  constructor(query: ChangeQuery, reader: readonly Identity[]) {
    this.#query = query;
    this.#reader = reader;
  }

  /** A watch sees the effect of every kind of command, and applies the ACLs. */
  onTree(tree: Coordinator): void {
    tree.addWatch(AddWatchMode.persistentRecursive, this.#query.path, {
      identities: this.#reader,
      onWatchEvent: (type, path, zxid) => {
        // The list of members changes without a command.
        if (path === CONFIG_PATH) return;
        const kind = KIND_OF_EVENT[type];
        const isExpiry = kind === 'deleted' && !this.#command.isRequest;
        if (kind !== undefined) this.#add(isExpiry ? 'expired' : kind, path, zxid);
      },
    });
  }

  before({ timeMs, payload }: AppliedCommand, tree: Coordinator): void {
    const requester = sessionOfRequest(payload);
    const session = clientSessionId(tree, closeIn(payload)?.sessionId ?? requester);
    this.#command = { timeMs, session, isRequest: requester !== 0 };
  }

  /** No watch fires for an ACL. */
  after({ payload }: AppliedCommand, outcome: Outcome, tree: Coordinator): void {
    if (outcome.kind !== 'changed') return;
    if (new JuteReader(payload, OP_CODE_AT).readInt() !== OpCode.setACL) return;
    const { path } = readSetAclRequest(bodyOfRequest(payload));
    const isVisible = tree.exists(path, this.#reader, undefined) !== ErrorCode.noAuth;
    if (isVisible && isWithin(path, this.#query.path)) this.#add('acl', path, lastZxid(tree));
  }

  result(): Omit<HistoryReport, 'ranges'> {
    const changes = this.#listed.slice(-this.#query.limit);
    return { changes, omitted: this.#count - changes.length, largestDeletion: this.#largest };
  }

  #add(kind: ChangeKind, path: string, zxid: number): void {
    const { since, kind: wanted = kind } = this.#query;
    const position = { zxid, timeMs: this.#command.timeMs };
    if (kind !== wanted || (since !== undefined && compareTo(position, since) < 0)) return;
    this.#closeIdle(position.timeMs);
    const session = `0x${this.#command.session.toString(16)}`;
    const key = kind + session;
    const burst =
      this.#open.get(key) ??
      this.#list({ kind, session, first: position, last: position, count: 0, path });
    this.#open.delete(key);
    this.#open.set(key, burst);
    burst.last = position;
    burst.count += 1;
    while (!isWithin(path, burst.path)) burst.path = parentOf(burst.path);
    if (kind === 'deleted' && burst.count >= (this.#largest?.count ?? 0)) this.#largest = burst;
  }

  #closeIdle(timeMs: number): void {
    for (const [key, { last }] of this.#open) {
      if (timeMs - last.timeMs <= POINT_IN_TIME_LIMITS.burstPauseMsMax) return;
      this.#open.delete(key);
    }
  }

  #list(burst: Burst): Burst {
    const { limit } = this.#query;
    if (this.#listed.length >= 2 * limit) this.#listed = this.#listed.slice(-limit);
    this.#listed.push(burst);
    this.#count += 1;
    return burst;
  }
}

export const isWithin = (path: string, root: string): boolean =>
  root === '/' || path === root || path.startsWith(`${root}/`);

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
