import { UserError } from '../../common/user-error.ts';
import {
  type AdminEndpoint,
  endpointAt,
  reportedEndpoint,
} from '../../remote/admin/admin-endpoint.ts';
import { healthIn, describeOutage } from '../../remote/cluster-check/cluster-health.ts';
import { observe } from '../../remote/cluster-check/observation.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import type { ServerAnswer } from '../../remote/server-answer.ts';
import type { ClusterOptions } from './admin-options.ts';

const SURVEY_MS_MAX = 5_000;
const OFFLINE = '\n"backup --from" and "restore --to" work on data directories, without a cluster';

/**
 * Finds the admin server of a serving node, preferring one on this machine.
 *
 * @param otherWay appended to the error message if there is none
 * @param group restricts the search to its nodes
 * @throws UserError
 */
export async function findAdmin(
  options: ClusterOptions,
  otherWay = OFFLINE,
  group?: Pick<GroupReport, 'name' | 'nodes'>,
): Promise<AdminEndpoint> {
  const { server, admin, timeout } = options;
  if (admin !== undefined) return endpointAt(admin, options);
  const observation = await observe(server, Math.min(timeout, SURVEY_MS_MAX));
  const serving = observation.answers.filter(
    ({ state, view }) => state === 'serving' && (group?.nodes.includes(view?.node ?? -1) ?? true),
  );
  if (serving.length === 0 && group !== undefined) {
    const advice = `add one of its nodes (${group.nodes.join(', ')}) to --server, or start one`;
    throw new UserError(`no node of group ${group.name} answers: ${advice}${otherWay}`);
  }
  if (serving.length === 0) {
    throw new UserError(`${describeOutage(await healthIn(observation))}${otherWay}`);
  }
  const endpoints = await Promise.all(
    serving.flatMap(({ view, server: node }) =>
      view?.admin ? [reportedEndpoint(view.admin, node, options)] : [],
    ),
  );
  const found = endpoints.find((one) => one?.isLocal) ?? endpoints.find(Boolean);
  if (found === undefined) throw new UserError(whyNone(serving, otherWay));
  return found;
}

function whyNone(serving: readonly ServerAnswer[], otherWay: string): string {
  const closed = serving.find(({ view }) => view?.admin);
  if (closed !== undefined) {
    return `the admin servers accept only local connections: run this on ${closed.server.host}, or see docs/operating/backup.md`;
  }
  return serving.some(({ view }) => view === undefined)
    ? 'the servers do not report their admin addresses: add view to their fourLetterWords, use --config on a node with an admin server, or specify one with --admin HOST:PORT'
    : `no node has an admin server: configure "admin: { port: 8080 }" (zoo.cfg: admin.serverPort)${otherWay}`;
}
