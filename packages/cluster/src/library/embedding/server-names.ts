/* Alternative names that match the server's YAML and command line. */
import type { NodeId } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import { versionText, type Members } from '../../shared/membership/members.ts';
import type { ClusterOptions } from '../options.ts';

/** ClusterOptions with `nodeId` for `id` and `join` for `start`, as in a server's YAML. */
export interface NodeOptions<
  Command = Uint8Array,
  Result = unknown,
  Query = never,
  Answer = unknown,
> extends Omit<ClusterOptions<Command, Result, Query, Answer>, 'id' | 'start'> {
  /** This node's id. Must be in `peers`. */
  readonly nodeId: NodeId;
  /** True on a new node of a running cluster: it waits until `addNode` is called for it. */
  readonly join?: boolean;
}

/** The members, as the library reports them. */
export interface ReportedMembers extends Members {
  /** `version` in hexadecimal, as logs and `bellwether members` show it. */
  readonly versionText: string;
}

const reports = new WeakMap<Members, ReportedMembers>();

/** Returns the same object for the same members, so that callers can compare with `===`. */
export function reported(members: Members): ReportedMembers {
  const report = reports.get(members) ?? { ...members, versionText: versionText(members.version) };
  reports.set(members, report);
  return report;
}

/** Throws ClusterError BAD_OPTIONS for a mix of both forms; `checkOptions` checks the rest. */
export function asClusterOptions<Command, Result, Query, Answer>(
  given:
    ClusterOptions<Command, Result, Query, Answer> | NodeOptions<Command, Result, Query, Answer>,
): ClusterOptions<Command, Result, Query, Answer> {
  if (typeof given !== 'object' || given === null || !('nodeId' in given)) return given;
  const { nodeId, join = false, ...rest } = given;
  if ('id' in rest || 'start' in rest) {
    throw new ClusterError('BAD_OPTIONS', 'use either nodeId and join, or id and start, not a mix');
  }
  if (typeof join !== 'boolean')
    throw new ClusterError('BAD_OPTIONS', 'join must be true or false');
  return { ...rest, id: nodeId, start: join ? 'joins' : 'founds' };
}
