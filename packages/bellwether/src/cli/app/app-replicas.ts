/* `status` and `failovers` for an application: one replica asks all the others. */
import { isClusterError } from '@bellwether/cluster';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import type { ReplicaAnswer, ReplicaSurvey } from '../../node/handler/peer-check.ts';
import type { ViewQuestion } from '../../node/peer-views.ts';
import { groupTitle } from '../../remote/cluster-check/wording/voice.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import { jsonForTerminal, nameForTerminal } from '../keys/text.ts';
import { failoverTable } from '../status/failovers.ts';
import { printStatus, type StatusAnswer } from '../status/status.ts';
import { askAnyReplica, rethrowForUser, type TimedAppOptions } from './app-link.ts';

type Options = TimedAppOptions & { readonly json: boolean };

const SILENT = 'no answer';

async function survey(options: Options, question: ViewQuestion): Promise<ReplicaSurvey> {
  const request = { type: 'replicas', question, timeoutMs: options.timeout / 2 } as const;
  const found = (await askAnyReplica(options, request).catch((error: unknown) => {
    if (!isClusterError(error, 'VERSION_NOT_SUPPORTED')) rethrowForUser(error);
    throw new UserError(
      'the contacted replica runs an earlier release: upgrade it, or use "bellwether health"',
    );
  })) as ReplicaSurvey;
  const byName = (a: ReplicaAnswer, b: ReplicaAnswer): number =>
    nameOf(a.node, found).localeCompare(nameOf(b.node, found), 'en', { numeric: true });
  return { ...found, replicas: found.replicas.toSorted(byName) };
}

const nameOf = (node: number, { names }: ReplicaSurvey): string =>
  nameForTerminal(names[node] ?? String(node));

/** @returns 1 if any replica did not answer or is not serving */
export async function showAppStatus(options: Options): Promise<number> {
  const found = await survey(options, {});
  const answers = found.replicas.map((replica): StatusAnswer => {
    const { node, address, answer } = replica;
    return {
      server: address,
      replica: nameOf(node, found),
      serving: (answer?.view.mode ?? null) !== null,
      text: statusLines(replica, found)
        .map((line) => `${nameForTerminal(line)}\n`)
        .join(''),
      error: answer === undefined ? SILENT : null,
    };
  });
  return printStatus(answers, options);
}

function statusLines({ answer }: ReplicaAnswer, found: ReplicaSurvey): readonly string[] {
  if (answer === undefined) return [];
  const { view, version, groups = [] } = answer;
  const leaderOf = ({ leader }: { readonly leader: number | null }): string =>
    leader === null ? 'none' : nameOf(leader, found);
  const ofGroup = (group: GroupReport): string => {
    const { state, replica } = group;
    const leader = group.leader === null ? '' : `, leader ${leaderOf(group)}`;
    const progress = replica ? `, applied index ${replica.applied}` : '';
    return `${groupTitle(group)}: ${GROUP_STATES[state] ?? state}${leader}${progress}`;
  };
  return [
    `Version: ${version}`,
    `Mode: ${view.mode === 'observer' ? 'learner' : (view.mode ?? 'not serving')}`,
    `Leader: ${leaderOf(view)}`,
    `Term: ${view.term}`,
    `Applied index: ${view.applied}`,
    ...groups.map(ofGroup),
  ];
}

const GROUP_STATES: Partial<Record<GroupReport['state'], string>> = {
  noLeader: 'no leader',
  catchingUp: 'catching up',
  elsewhere: 'not open',
};

/** @returns 1 if any replica did not answer */
export async function showAppFailovers(
  options: Options & { readonly database?: string },
): Promise<number> {
  const { database } = options;
  const found = await survey(options, { failovers: database ?? true });
  const groups = found.replicas.flatMap(({ answer }) => answer?.groups ?? []);
  const group = groups.find(({ name }) => name === database);
  if (database !== undefined && group === undefined) throw noSuchGroup(database, groups);
  const reports = found.replicas.flatMap(({ node, answer }) => {
    const failovers = answer?.failovers;
    return failovers ? [{ ...failovers, replica: nameOf(node, found), names: found.names }] : [];
  });
  const tables = reports.map((report) => {
    const title = `replica ${report.replica}${group ? `, ${groupTitle(group)}` : ''}`;
    return failoverTable(report, nameForTerminal(title), (node) => nameOf(node, found));
  });
  process.stdout.write(options.json ? `${jsonForTerminal(reports, 2)}\n` : tables.join('\n'));
  const missing = found.replicas.filter(({ answer }) => answer?.failovers === undefined);
  for (const { node, answer } of missing) {
    const why = answer ? 'runs an earlier release, which does not report its failovers' : SILENT;
    process.stderr.write(`bellwether: ${nameOf(node, found)}: ${why}\n`);
  }
  return missing.length === 0 ? EXIT_DONE : EXIT_FAILED;
}

function noSuchGroup(name: string, groups: readonly GroupReport[]): UserError {
  const names = [...new Set(groups.map((it) => it.name))].sort().join(', ');
  const choice = names === '' ? 'the application has none' : `choose among ${names}`;
  const message = `there is no database or group ${JSON.stringify(name)}: ${choice}`;
  return new UserError(nameForTerminal(message), EXIT_USAGE);
}
