import { requestedNodeId, noLeaderAmong } from '../../common/server-id.ts';
import type { HandOver } from '../members/hand-over.ts';
import type { NodeConfig } from '../node-config.ts';
import type { Replica } from '../replica.ts';
import { failoversJson } from '../reports/failover-report.ts';
import { healthJson } from '../reports/health-report.ts';
import { leaderIdOf, nodeIdsOf, type NodeReport } from '../reports/node-report.ts';
import type { AdminCall, AdminCommand, JsonFields } from './command.ts';

/** The commands of every node, whichever protocol it serves. */
export const NODE_COMMANDS: readonly AdminCommand[] = [
  {
    names: ['failovers', 'fovr'],
    access: 'public',
    run: ({ replica }) => ({ ...failoversJson(replica.report()) }),
  },
  { names: ['figures'], access: 'public', run: ({ replica }) => timingFigures(replica.report()) },
  {
    names: ['health', 'hlth'],
    access: 'public',
    run: ({ replica: { status } }) =>
      status === undefined ? { error: 'server is not initialized' } : { ...healthJson(status) },
  },
  { names: ['view'], access: 'public', run: ({ replica }) => ({ ...replica.fullView() }) },
  { names: ['peer_views', 'grps'], access: 'public', run: ({ replica }) => replica.peerReports() },
  { names: ['transfer'], access: 'change', run: runTransfer },
];

/** The inputs of an availability prediction. */
export function timingFigures({ status, settings }: NodeReport<NodeConfig>) {
  const { tickMs, heartbeatTicks, silenceMsMin, silenceMsMax } = settings.timing;
  const { voters = [], learners = [] } = status?.raft.membership ?? {};
  const flushes = status?.flushes ?? 0;
  return {
    voters: voters.length,
    learners: learners.length,
    ...(status?.witness && { witness: true }),
    tick_ms: tickMs,
    heartbeat_ms: heartbeatTicks * tickMs,
    silence_ms_min: silenceMsMin,
    silence_ms_max: silenceMsMax,
    silence_bound_ms: status?.leaderSilence?.boundMs ?? null,
    flush_ms_mean: flushes === 0 ? null : (status?.flushMsMean ?? null),
  };
}

async function runTransfer({ replica, query, caller, response }: AdminCall): Promise<JsonFields> {
  replica.options.log.event('handOverAsked', 'leadership transfer requested', {
    by: caller.address,
  });
  const text = query.get('to');
  const to = text === null ? undefined : Number(text);
  const { httpStatus, fields } =
    to === undefined || (Number.isSafeInteger(to) && to >= 0)
      ? await transfer(replica, to)
      : resultOf(replica, 400, `to is "${text}": it must be the id of a node`);
  response.statusCode = httpStatus;
  return fields;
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

interface TransferResult {
  readonly httpStatus: number;
  readonly fields: JsonFields & { readonly error: string | null };
}

/** Transfers leadership to the server `to`, or to the best follower. */
export async function transfer(replica: Replica, to: number | undefined): Promise<TransferResult> {
  const outcome = await replica.handOver(to === undefined ? undefined : requestedNodeId(to));
  const httpStatus = HTTP_STATUS[outcome];
  const error = outcome === 'no such node' ? `there is no node ${to}` : outcome;
  const { fields } = resultOf(replica, httpStatus, httpStatus === 200 ? null : error);
  return {
    httpStatus,
    fields: { ...fields, ...(outcome === 'leads already' && { already: true }) },
  };
}

function resultOf(replica: Replica, httpStatus: number, error: string | null): TransferResult {
  const report = replica.report();
  const noLeader = noLeaderAmong(nodeIdsOf(report));
  const leader = { leader: leaderIdOf(report), ...(noLeader !== 0 && { noLeader }) };
  return { httpStatus, fields: { command: 'transfer', error, ...leader } };
}
