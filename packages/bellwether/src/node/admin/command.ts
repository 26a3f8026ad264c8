import type { Exchange } from '../http/http-listener.ts';
import type { Caller, ProtocolService } from '../protocol-service.ts';
import type { Replica } from '../replica.ts';
import type { Access } from './access.ts';

export type JsonFields = Readonly<Record<string, unknown>>;

/** A row of the admin server's route table. */
export interface AdminCommand<S extends ProtocolService = ProtocolService> {
  /** The first name is the one in the list of commands and in responses. */
  readonly names: readonly [string, ...string[]];
  /** The row applies only to requests with this query parameter. The first matching row wins. */
  readonly parameter?: string;
  readonly access: Access;
  /** While the replica is not serving, it answers 200 with an error, as ZooKeeper does. */
  readonly needsServing?: boolean;
  /** It also exists for a named group that has no replica on this node. */
  readonly reachesRemoteGroups?: boolean;
  /** It enforces its own timeout on the request body. */
  readonly streamsBody?: boolean;
  /** Accepts a proof of intent other than the change header. */
  readonly isIntended?: (call: AdminCall<S>) => boolean;
  /** Its name in the audit log, and the group that it concerns. Default: its first name. */
  readonly auditAs?: (query: URLSearchParams) => { readonly name: string; readonly group?: string };
  /**
   * Returns the fields of the JSON response, or undefined if it has sent a response itself. It may
   * set `response.statusCode`, and may throw a Refusal.
   */
  readonly run: (call: AdminCall<S>) => JsonFields | undefined | Promise<JsonFields | undefined>;
}

export interface AdminCall<S extends ProtocolService = ProtocolService> extends Exchange {
  /** The group that the path names; the default group if that one has no replica here. */
  readonly replica: Replica<S>;
  /** Set when the path names a group that has no replica here. */
  readonly remoteGroup: string | undefined;
  readonly caller: Caller;
}

export const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests';
