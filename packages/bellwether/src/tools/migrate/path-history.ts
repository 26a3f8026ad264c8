import {
  closeIn,
  type Coordinator,
  lastZxid,
  type Outcome,
  replacementOf,
  sessionOfRequest,
} from '@bellwether/coordination';
import { JuteReader } from '@bellwether/protocol';
import { type Change, type Transaction, zxidText } from '@bellwether/zookeeper-files';
import { recordsOfRequest } from '../../zookeeper/audit/request-records.ts';
import type { AppliedCommand, CommandWatcher } from '../../zookeeper/history/apply-entry.ts';
import { clientSessionId } from '../../zookeeper/sessions/client-session-id.ts';

/** One change to a znode. */
export interface PathEvent {
  readonly zxid: string;
  readonly timeMs: number;
  /** The session that made the change. */
  readonly session: string;
  readonly what: string;
}

const hex = (id: number | bigint): string => `0x${id.toString(16)}`;

/** Collects the changes to one znode from ZooKeeper's transactions. */
export class ZookeeperHistory {
  readonly events: PathEvent[] = [];
  readonly #path: string;
  /**
   * The ephemeral's owner. Logs before 3.6 do not list the znodes that a closed session deletes.
   */
  #owner: bigint | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  add(transaction: Transaction): void {
    const { change, zxid, timeMs, sessionId } = transaction;
    const changes = change.type === 'multi' ? change.changes : [change];
    if (changes.some(({ type }) => type === 'error')) return;
    for (const each of changes) {
      const what = this.#whatOf(each, sessionId);
      if (what === undefined) continue;
      this.events.push({ zxid: zxidText(zxid), timeMs, session: hex(sessionId), what });
    }
  }

  #whatOf(change: Change, sessionId: bigint): string | undefined {
    if (change.type === 'closeSession') {
      const isGone = this.#owner === sessionId || change.paths?.includes(this.#path) === true;
      if (isGone) this.#owner = undefined;
      return isGone ? 'deleted with its session' : undefined;
    }
    if (!('path' in change) || change.path !== this.#path) return undefined;
    switch (change.type) {
      case 'create':
        this.#owner = change.kind === 'ephemeral' ? sessionId : undefined;
        return `created, ${change.kind}`;
      case 'delete':
        this.#owner = undefined;
        return 'deleted';
      case 'setData':
        return `data set, version ${change.version}`;
      case 'setACL':
        return `ACL set, version ${change.version}`;
      case 'check':
        return undefined;
      default:
        return change satisfies never;
    }
  }
}

const WORDS: Readonly<Record<string, string>> = {
  create: 'created',
  delete: 'deleted',
  setData: 'data set',
  setAcl: 'ACL set',
};

/** Collects the changes to one znode from a Bellwether log. */
export class BellwetherHistory implements CommandWatcher {
  readonly events: PathEvent[] = [];
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  before({ timeMs, payload }: AppliedCommand, state: Coordinator): void {
    const zxid = lastZxid(state) + 1;
    replacementOf(state).onStep = (_id, result) => {
      if (result.kind !== 'replaced') return;
      const what = 'all znodes replaced by a backup';
      this.events.push({ zxid: zxidText(result.zxid), timeMs, session: hex(0), what });
    };
    const closed = closeIn(payload)?.sessionId;
    if (closed === undefined || !state.ephemeralsOf(closed).includes(this.#path)) return;
    const session = hex(clientSessionId(state, closed));
    this.events.push({ zxid: zxidText(zxid), timeMs, session, what: 'deleted with its session' });
  }

  after({ timeMs, payload }: AppliedCommand, outcome: Outcome, state: Coordinator): void {
    if (outcome.kind === 'failed' || sessionOfRequest(payload) === 0) return;
    const reader = new JuteReader(payload, 1);
    const session = hex(clientSessionId(state, reader.readLong()));
    reader.readInt();
    for (const { operation, znode, znodeType } of recordsOfRequest(
      payload,
      reader.readInt(),
      outcome,
    )) {
      const verb = WORDS[operation ?? ''];
      if (znode !== this.#path || verb === undefined) continue;
      const what = znodeType === undefined ? verb : `${verb}, ${znodeType.replaceAll('_', ' ')}`;
      this.events.push({ zxid: zxidText(lastZxid(state)), timeMs, session, what });
    }
  }
}
