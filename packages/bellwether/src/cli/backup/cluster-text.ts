import type { SurvivingGroup, SurvivorReport } from '@bellwether/cluster/internal';
import { zxidText } from '@bellwether/zookeeper-files';
import { serverIdOf } from '../../common/server-id.ts';
import { groupNoun } from '../../common/text/group-noun.ts';
import { textTable } from '../../common/text/text-table.ts';
import type { ClusterSummary, GroupSummary } from '../../zookeeper/backup-format/cluster-file.ts';
import { counted } from './restore-text.ts';

/** No group can have this name. */
export const nameOfGroup = (name: string | null): string => name ?? '(default)';

const digits = (count: number): string => count.toLocaleString('en-US');
const timeText = (ms: number): string => (ms === 0 ? '-' : new Date(ms).toISOString());

/** Describes a whole-cluster backup. The rows of `head` come first, in the same columns. */
export function clusterText(
  { clusterId, createdMs, groups, states, missing }: ClusterSummary,
  head: readonly (readonly string[])[] = [],
): string {
  const facts = [
    ...head,
    ['cluster', JSON.stringify(clusterId)],
    ['taken', timeText(createdMs)],
    ...missingRows(missing),
  ];
  if (states !== undefined) {
    const held = states.map(({ name, kind, bytes }) => [
      groupNoun(kind),
      `${name}, ${counted(bytes, 'byte')}`,
    ]);
    const trees = groups.map((it) => [
      'znodes',
      `${digits(it.znodes)}, at zxid ${zxidText(it.zxid)}`,
    ]);
    return textTable([...facts, ...held, ...trees]).join('\n');
  }
  const rows = [['group', 'zxid', 'znodes', 'sessions', 'nodes', 'port'], ...groups.map(groupRow)];
  return [...textTable(facts), '', ...textTable(rows)].join('\n');
}

export const missingRows = (missing: ClusterSummary['missing'] = []): string[][] =>
  missing.map(({ name, reason }) => ['LACKS', `group ${name}: ${reason}`]);

function groupRow({ name, zxid, znodes, sessions, nodes, portOffset }: GroupSummary): string[] {
  const port = name === null ? '-' : `${portOffset < 0 ? '' : '+'}${portOffset}`;
  const where = nodes?.join(',') ?? 'all';
  return [nameOfGroup(name), zxidText(zxid), digits(znodes), digits(sessions), where, port];
}

export function clusterFields(summary: ClusterSummary): object {
  const groups = summary.groups.map((group) => ({ ...group, zxid: zxidText(group.zxid) }));
  return { ...summary, groups };
}

/** Shows which copy of each group is used, and what may be missing from it. */
export function survivorsText(report: SurvivorReport): string {
  const rows = report.groups.map((group) => [
    nameOfGroup(group.name),
    timeText(group.lastWriteMs),
    `${group.votersRead.length} of ${group.voters.length || '?'}`,
    group.isComplete ? 'all kept' : 'SOME MAY BE LOST',
    group.from.join(' + '),
  ]);
  const lost = report.lostGroups.map((name) => [name, '-', '0', 'ALL LOST', 'no copy']);
  const head = ['group', 'last write', 'voters read', 'acknowledged writes', 'from'];
  const notes = [...survivorNotes(report), ...report.groups.flatMap(undecidedNote)];
  if (report.groups.some((it) => it.isComplete))
    notes.push('"all kept" assumes that no directory is an older copy');
  return [...textTable([head, ...rows, ...lost]), ...notes.map((note) => `- ${note}`), ''].join(
    '\n',
  );
}

/** One sentence for each thing that is, or may be, missing. */
export function survivorNotes({ groups, lostGroups, skipped }: SurvivorReport): readonly string[] {
  return [
    ...groups.flatMap(lossNotes),
    ...lostGroups.map((name) => `${name}: none of the directories has a usable copy of this group`),
    ...skipped.map((text) => `skipped: ${text}`),
  ];
}

function lossNotes(group: SurvivingGroup): readonly string[] {
  const { isComplete, voters, votersRead, unusableEntries, lastIndex } = group;
  if (isComplete) return [];
  const name = nameOfGroup(group.name);
  const unread = voters.filter((id) => !votersRead.includes(id)).map(serverIdOf);
  const nodes = `${unread.length === 1 ? 'node' : 'nodes'} ${unread.join(', ')}`;
  const why =
    voters.length === 0 ? 'its log names no voters' : `no complete log of ${nodes} was read`;
  const damaged = `${name}: damage makes ${entries(unusableEntries)} after entry ${lastIndex} unusable`;
  return [
    `${name}: ${why}, so later writes may have been acknowledged`,
    ...(unusableEntries > 0 ? [damaged] : []),
  ];
}

function undecidedNote({ name, undecidedEntries }: SurvivingGroup): readonly string[] {
  if (undecidedEntries === 0) return [];
  return [`${nameOfGroup(name)}: keeping ${entries(undecidedEntries)} not known to be committed`];
}

const entries = (count: number): string => counted(count, 'log entry').replace('entrys', 'entries');

/** The report as JSON fields, with server ids as users configure them. */
export function survivorFields(report: SurvivorReport): SurvivorReport {
  const groups = report.groups.map((group) => ({
    ...group,
    voters: group.voters.map(serverIdOf),
    votersRead: group.votersRead.map(serverIdOf),
  }));
  return { ...report, groups };
}
