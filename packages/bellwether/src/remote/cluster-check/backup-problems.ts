import type { BackupStatus, NodeView } from '../reports/node-view.ts';
import type { Finding } from './problem.ts';

export function backupProblems(views: readonly Pick<NodeView, 'backups'>[]): readonly Finding[] {
  const known = views.flatMap(({ backups }) => backups ?? []);
  const found = known.flatMap(({ predecessor }) => predecessor ?? []);
  const [newest] = found.sort((a, b) => b.timeMs - a.timeMs);
  if (newest === undefined) return scheduleProblems(known);
  const problem: Finding = { code: 'earlierBackup', ...newest };
  // An empty cluster takes no backup, so it is not overdue.
  return [problem, ...scheduleProblems(known.filter(({ last, failure }) => last ?? failure))];
}

/** At most one for the whole cluster, judged by the node that knows the newest backup. */
function scheduleProblems(known: readonly BackupStatus[]): readonly Finding[] {
  const [status] = known.toSorted((a, b) => (b.last?.timeMs ?? 0) - (a.last?.timeMs ?? 0));
  if (status === undefined) return [];
  const { last, failure, isOverdue } = status;
  const good = last && { last };
  if (failure !== undefined) return [{ code: 'backupFailed', ...failure, ...good }];
  return isOverdue ? [{ code: 'backupOverdue', ...good }] : [];
}
