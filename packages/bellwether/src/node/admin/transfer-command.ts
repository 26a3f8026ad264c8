/*
 * What operators may have a node do by HTTP, besides asking it. A change is asked for with POST and says
 * by a header of its own that it is meant: a page in somebody's browser can't send such a header to another
 * host without asking that host first, which nobody answers.
 */
import type { IncomingMessage } from 'node:http';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import { leaderIdAmong, nodeIdOf, noLeaderAmong } from '../../common/server-id.ts';
import type { AdminAnswer } from '../../zookeeper/admin/admin-commands.ts';
import {
  callerOf,
  isConfidential,
  isLocal,
  isLoopback,
  isSuperUser,
} from '../../zookeeper/admin/caller.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import type { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import type { HandOver } from '../members/hand-over.ts';
import type { AdminConfig } from '../node-config.ts';

/** What a node can be told to do. */
export interface NodeControl {
  /** Has `to`, as people call it, or the best of the others lead. */
  transfer(to: number | undefined): Promise<HandOver>;
  /** Sends so many of a hundred clients to other servers; returns how many that is. */
  shed(percentage: number): number;
  /** As people call it; `noLeader` while none is known. */
  readonly leaderId: number;
  /** 0 when absent. */
  readonly noLeader?: -1 | undefined;
}

/** As people call it. */
export const leaderIdOf = ({ inspection, leadership }: ZookeeperServer): number =>
  leaderIdAmong(inspection.nodeIds, leadership.leaderId);

export function controlOf(service: ZookeeperServer): NodeControl {
  return {
    transfer: (to) => service.handOver(to === undefined ? undefined : nodeIdOf(to)),
    shed: (percentage) => service.shed(percentage),
    get leaderId() {
      return leaderIdOf(service);
    },
    get noLeader() {
      return noLeaderAmong(service.inspection.nodeIds) || undefined;
    },
  };
}

const HTTP_STATUS: Readonly<Record<HandOver, number>> = {
  'handed over': 200,
  'leads already': 200,
  'not leading': 409,
  'nobody to lead': 409,
  'no such node': 409,
  'not a voter that keeps up': 409,
  'took too long': 504,
};

export const CHANGE_NAMES: readonly string[] = ['transfer'];

/** Why this request may not change anything; undefined when it may. */
export function refusalOf(request: IncomingMessage, settings: ServerConfig): string | undefined {
  const isMeant = request.headers[CHANGE_HEADER] !== undefined;
  if (isMeant || changesOf(settings) === 'nowhere') return whyNoChanges(request, settings);
  return `the header ${CHANGE_HEADER} is missing`;
}

const changesOf = ({ admin }: ServerConfig): AdminConfig['changes'] => admin?.changes ?? 'local';

/** Why whoever sends this may not change anything, in whichever way it is asked for; undefined: it may. */
export function whyNoChanges(request: IncomingMessage, settings: ServerConfig): string | undefined {
  const changes = changesOf(settings);
  if (changes === 'nowhere') return 'changes by HTTP are switched off (admin.changes)';
  if (changes === 'anywhere' || isLocalOrSuperUser(request, settings)) return undefined;
  return isLoopback(request.socket.remoteAddress ?? '')
    ? 'use localhost or an address as the host'
    : 'changes are accepted from this machine, or over TLS from the super user (admin.changes)';
}

/** The meaning of `local` in `admin.changes`, `admin.snapshot` and `admin.restore`. */
export function isLocalOrSuperUser(request: IncomingMessage, settings: ServerConfig): boolean {
  return isLocal(request) || (isConfidential(request) && isSuperUser(callerOf(request, settings)));
}

/** Hands over, and says what came of it. */
export async function runTransfer(
  control: NodeControl,
  query: URLSearchParams,
): Promise<AdminAnswer> {
  const text = query.get('to');
  const to = text === null ? undefined : Number(text);
  if (to !== undefined && !(Number.isSafeInteger(to) && to >= 0)) {
    return answer(400, `to is "${text}": it must be the id of a node`, control);
  }
  const outcome = await control.transfer(to);
  const { httpStatus, body } = answer(HTTP_STATUS[outcome], errorOf(outcome, to), control);
  return { httpStatus, body: outcome === 'leads already' ? { ...body, already: true } : body };
}

function errorOf(outcome: HandOver, to: number | undefined): string | null {
  if (HTTP_STATUS[outcome] === 200) return null;
  return outcome === 'no such node' ? `there is no node ${to}` : outcome;
}

function answer(httpStatus: number, error: string | null, control: NodeControl): AdminAnswer {
  const { leaderId: leader, noLeader } = control;
  const told = noLeader === undefined ? { leader } : { leader, noLeader };
  return { httpStatus, body: { command: 'transfer', error, ...told } };
}
