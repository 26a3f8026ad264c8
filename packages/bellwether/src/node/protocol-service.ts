import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Summary } from '@bellwether/basics';
import type { Service } from '@bellwether/cluster/internal';
import type { LogIndex } from '@bellwether/raft';
import type { NodeView } from '../remote/reports/node-view.ts';

type ConsensusEvents = Pick<
  Service,
  | 'onCommitted'
  | 'beginSnapshot'
  | 'onRestoreBegin'
  | 'onRestoreChunk'
  | 'onRestoreEnd'
  | 'onOutcomesUnknown'
  | 'onOutage'
> &
  Partial<Pick<Service, 'onLeadership' | 'onReadIndex' | 'onMessage' | 'onMembersOutcome'>>;

/**
 * The state machine and the clients of one group on this node.
 *
 * `onCommitted` must offer each entry to `Replica.applyNodeEntry` first. Commands and snapshot
 * chunks must not start with byte 128, which marks the catalogue of groups.
 */
export interface ProtocolService extends ConsensusEvents {
  /** Opens the client port. @throws the system's error, such as EADDRINUSE */
  listen(): Promise<AddressInfo>;
  /** Answers the requests in flight, then closes the port and all connections. */
  close(): Promise<void>;
  /** Closes the port and all connections at once, because the consensus is gone. */
  abandon(): void;
  /** Called every `NODE_LIMITS.tickMs`, except during a rest. */
  tick?(): void;
  /** For how long it needs no tick, unless it gets an event or calls `Replica.wake`. Default: 0. */
  readonly restMs?: number;
  readonly appliedIndex: LogIndex;
  load(): ClientLoad;
  /** True while the service knows that the leader cannot hear this node. */
  readonly isOutOfTouch?: boolean;
  /** True while it serves reads from its local state, without a quorum. */
  readonly isReadOnly?: boolean;
  /** The protocol's own fields of the node's view. */
  viewFields?(): Pick<NodeView, 'zxid' | 'unimportedData'>;
  readonly access: AdminAccess;
}

/** The service's figures for probes, metrics and reports. */
export interface ClientLoad {
  readonly connections: number;
  readonly outstandingRequests: number;
  /** The sessions of the whole group. */
  readonly sessions: number;
  /** The commands applied since the service started. */
  readonly commits: number;
  /** The number of entries in each applied batch. */
  readonly batchEntries?: Summary;
}

/** Authentication and authorization of the admin server's callers, by the protocol's own users. */
export interface AdminAccess {
  callerOf(request: IncomingMessage): Caller;
  /** @throws Refusal unless the caller may back up, restore or remove whole groups */
  checkOperator(request: IncomingMessage): void;
  /** Rejects with a Refusal of status 403 if these identities may not destroy this group's data. */
  checkMayDestroy(identities: readonly Identity[]): Promise<void>;
  readonly audit?: AdminAudit | undefined;
}

/** The sender of an HTTP request. */
export interface Caller {
  readonly address: string;
  /** An identity of scheme `super` marks a super user. */
  readonly identities: readonly Identity[];
}

export interface Identity {
  readonly scheme: string;
  readonly id: string;
}

export interface AdminAudit {
  onAdminCommand(caller: Caller, command: string, result: 'success' | 'failure'): void;
  ofGroup(group: string): AdminAudit;
}

export const isSuperUser = ({ identities }: Pick<Caller, 'identities'>): boolean =>
  identities.some(({ scheme }) => scheme === 'super');
