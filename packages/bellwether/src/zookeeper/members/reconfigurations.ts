import type { Member, Members } from '@bellwether/cluster';
import {
  type Consensus,
  type GroupRefusal,
  type MembersOutcome,
  type MembersRefusal,
  livenessOf,
  pinnedGroups,
  refusalOfMembers,
} from '@bellwether/cluster/internal';
import type { Coordinator } from '@bellwether/coordination';
import {
  ErrorCode,
  type Identity,
  JuteReader,
  ProtocolError,
  readReconfigRequest,
  type ReconfigRequest,
} from '@bellwether/protocol';
import type { RequestId } from '@bellwether/raft';
import { assert } from '../../common/assert.ts';
import { withServerIds } from '../../common/server-id.ts';
import type { KnownMembers } from '../../node/members/known-members.ts';
import type { Replica } from '../../node/replica.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import type { WaitingRequest } from '../connections/waiting-request.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import { membersAskedFor } from './reconfig-request.ts';

const ANY_VERSION = -1;

const CODES: Readonly<Record<MembersRefusal | GroupRefusal['reason'], ErrorCode>> = {
  versionMismatch: ErrorCode.badVersion,
  noQuorum: ErrorCode.newConfigNoQuorum,
  badMembers: ErrorCode.badArguments,
  noVoter: ErrorCode.badArguments,
  moving: ErrorCode.reconfigInProgress,
  down: ErrorCode.newConfigNoQuorum,
};

interface Reconfiguration {
  readonly waiting: WaitingRequest;
  readonly asked: ReconfigRequest;
}

/** Handles ZooKeeper's reconfig requests. */
export class Reconfigurations {
  readonly #rule: 'refused' | 'allowed';
  readonly #hasPeerPort: boolean;
  readonly #coordinator: Coordinator;
  readonly #members: KnownMembers;
  readonly #catalogue: Replica['catalogue'];
  readonly #onDecided: (request: WaitingRequest) => void;
  readonly #onRefused: (why: string) => void;
  readonly #audit: AuditLog | undefined;
  readonly #underway = new Map<RequestId, Reconfiguration>();
  readonly #reader = new JuteReader();
  readonly #consensus: Consensus;

  /**
   * @param onDecided called when a request has its verdict, and waits only for `readIndex` to be
   *   applied
   */
  constructor(parts: {
    readonly options: Pick<ZookeeperServerOptions, 'consensus' | 'settings' | 'log' | 'audit'>;
    readonly coordinator: Coordinator;
    readonly members: KnownMembers;
    readonly replica: Pick<Replica, 'catalogue'>;
    readonly onDecided: (request: WaitingRequest) => void;
  }) {
    const { consensus, settings, log, audit } = parts.options;
    this.#consensus = consensus;
    this.#rule = settings.reconfig;
    this.#hasPeerPort = settings.peerListen !== undefined && settings.groupName === undefined;
    this.#coordinator = parts.coordinator;
    this.#members = parts.members;
    this.#catalogue = parts.replica.catalogue;
    this.#onDecided = parts.onDecided;
    this.#onRefused = (why) => {
      log.event('reconfigRefused', 'reconfig refused', { why: withServerIds(why) });
    };
    this.#audit = audit;
  }

  /**
   * Called when the request is next in its connection and the local state is current. Runs the
   * checks that need no leader, in ZooKeeper's order.
   */
  begin(request: WaitingRequest): void {
    request.verdict = 'underway';
    const asked = this.#asked(request);
    if (typeof asked === 'number') return this.#decide(request, asked);
    this.#ask({ waiting: request, asked });
  }

  onOutcome(requestId: RequestId, outcome: MembersOutcome): void {
    const it = this.#underway.get(requestId);
    this.#underway.delete(requestId);
    if (it === undefined) return;
    const { waiting, asked } = it;
    if (outcome.outcome === 'changed') {
      if (this.#staysIn(outcome.members)) waiting.readIndex = outcome.members.version;
      else waiting.lastMembers = outcome.members;
      return this.#decide(waiting, ErrorCode.ok);
    }
    const { reason, message } = outcome;
    // A concurrent change won. A request without a version applies to any version, so it is
    // retried.
    if (reason === 'versionMismatch' && asked.curConfigId === ANY_VERSION) return this.#ask(it);
    this.#onRefused(message);
    this.#decide(waiting, CODES[reason]);
  }

  #staysIn({ members }: Members): boolean {
    return members.some(({ id }) => id === this.#consensus.nodeId);
  }

  #asked(request: WaitingRequest): ReconfigRequest | ErrorCode {
    if (this.#rule === 'refused') return ErrorCode.reconfigDisabled;
    const { frame, start, end, connection } = request;
    assert(connection !== undefined, 'the request has a connection');
    try {
      return readReconfigRequest(this.#reader.reset(frame, start, end));
    } catch (error) {
      if (error instanceof ProtocolError) return ErrorCode.marshallingError;
      throw error;
    }
  }

  #ask(it: Reconfiguration): void {
    const { waiting, asked } = it;
    const current = this.#members.newest;
    const isLone = current?.members.length === 1 && current.members[0]?.port === 0;
    if (current === undefined || (isLone && !this.#hasPeerPort))
      return this.#decide(waiting, ErrorCode.unimplemented);
    const identities = waiting.connection?.identities ?? [];
    const mayChange = this.#coordinator.mayReconfigure(identities);
    // The reason for a refusal reveals the members: only clients that may read them get it.
    if (!mayChange && !this.#mayKnowMembers(identities)) {
      return this.#decide(waiting, ErrorCode.noAuth);
    }
    const { version, members } = current;
    if (asked.curConfigId !== ANY_VERSION && asked.curConfigId !== version) {
      return this.#decide(waiting, ErrorCode.badVersion);
    }
    const { status } = this.#consensus;
    const leaving = this.#members.stillLeaving(status);
    const { voters } = status.raft.membership;
    const reading = membersAskedFor(asked, members, { leaving, voters });
    if ('error' in reading) {
      this.#onRefused(reading.error);
      return this.#decide(waiting, ErrorCode.badArguments);
    }
    // ZooKeeper checks this before the permissions.
    if (!reading.members.some(({ role }) => role === 'voter')) {
      return this.#decide(waiting, ErrorCode.badArguments);
    }
    if (!mayChange) return this.#decide(waiting, ErrorCode.noAuth);
    const refusal = this.#refusalByGroups(members, reading.members);
    if (refusal !== undefined) {
      this.#onRefused(refusal.message);
      return this.#decide(waiting, CODES[refusal.reason]);
    }
    const wish = { ifVersion: version, members: reading.members };
    this.#underway.set(this.#consensus.changeMembers(wish), it);
  }

  #refusalByGroups(before: readonly Member[], after: readonly Member[]): GroupRefusal | undefined {
    const liveness = livenessOf(this.#consensus.status);
    const groups = pinnedGroups(this.#catalogue.state.groups.values()).map((it) => ({
      ...it,
      ...liveness,
    }));
    return refusalOfMembers(groups, before, after);
  }

  /** Whether the client may read /zookeeper/config. */
  #mayKnowMembers(identities: readonly Identity[]): boolean {
    const { path } = this.#coordinator.configuration();
    return this.#coordinator.getData(path, identities, undefined) !== ErrorCode.noAuth;
  }

  #decide(request: WaitingRequest, code: ErrorCode): void {
    request.verdict = code;
    if (request.connection === undefined) return;
    this.#audit?.onReconfig(request.connection, code);
    this.#onDecided(request);
  }
}
