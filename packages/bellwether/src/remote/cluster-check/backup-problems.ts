import type { NodeView } from '../reports/node-view.ts';

/** At most one for the whole cluster, judged by the node that knows the newest backup. */
export function backupProblems(views: readonly Pick<NodeView, 'backups'>[]) {
  const known = views.flatMap(({ backups }) => backups ?? []);
  const [status] = known.toSorted((a, b) => (b.last?.timeMs ?? 0) - (a.last?.timeMs ?? 0));
  if (status === undefined) return [];
  const { last, failure, isOverdue } = status;
  const good = last
    ? `the last good one is from ${new Date(last.timeMs).toISOString()}, on node ${last.node}`
    : 'there is no good one yet';
  if (failure !== undefined) {
    const what = `the scheduled backup failed on node ${failure.node}: ${failure.reason}; ${good}`;
    return [{ what, advice: 'fix the cause; the backup will be retried within a minute' }];
  }
  const advice = "it needs a leader and a directory that responds: see the leader's log";
  return isOverdue ? [{ what: `the scheduled backup is overdue: ${good}`, advice }] : [];
}
