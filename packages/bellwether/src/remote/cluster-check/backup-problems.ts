import { shellWord } from '../../common/printed-commands.ts';
import type { BackupStatus, NodeView } from '../reports/node-view.ts';
import type { Problem } from './problem.ts';

export function backupProblems(views: readonly Pick<NodeView, 'backups'>[]): readonly Problem[] {
  const known = views.flatMap(({ backups }) => backups ?? []);
  const found = known.flatMap(({ predecessor }) => predecessor ?? []);
  const [newest] = found.sort((a, b) => b.timeMs - a.timeMs);
  if (newest === undefined) return scheduleProblems(known);
  const {
    node,
    file,
    timeMs,
    remedy = `run "bellwether restore ${shellWord(file)}" there`,
  } = newest;
  const problem = {
    what: `this cluster started empty, but an earlier one left a backup from ${new Date(timeMs).toISOString()} on node ${node}`,
    advice: `if its data was lost, ${remedy}; otherwise move that cluster's backups out of the directory`,
  };
  // An empty cluster takes no backup, so it is not overdue.
  return [problem, ...scheduleProblems(known.filter(({ last, failure }) => last ?? failure))];
}

/** At most one for the whole cluster, judged by the node that knows the newest backup. */
function scheduleProblems(known: readonly BackupStatus[]): readonly Problem[] {
  const [status] = known.toSorted((a, b) => (b.last?.timeMs ?? 0) - (a.last?.timeMs ?? 0));
  if (status === undefined) return [];
  const { last, failure, isOverdue } = status;
  const good = last
    ? `the last good one is from ${new Date(last.timeMs).toISOString()}, on node ${last.node}`
    : 'there is no good one yet';
  if (failure !== undefined) {
    const { partial } = failure;
    const saved = partial
      ? `; the other groups are in ${partial.file} on node ${partial.node}`
      : '';
    const what = `the scheduled backup failed on node ${failure.node}: ${failure.reason}${saved}; ${good}`;
    return [{ what, advice: 'fix the cause; the backup will be retried within a minute' }];
  }
  const advice = "it needs a leader and a directory that responds: see the leader's log";
  return isOverdue ? [{ what: `the scheduled backup is overdue: ${good}`, advice }] : [];
}
