/* Runs that may hang. They are notes, because the cluster works, and a run may rightly be long. */
import type { Coordinator, ZnodeView } from '@bellwether/coordination';
import { formatDuration } from '../../common/text/duration.ts';
import { APPS_PATH, decodeName, decodeRecord, encodeName } from '../../objects/app-znodes.ts';
import type { CronState } from '../../objects/jobs/cron-state.ts';
import { CRON_OVERDUE_MS } from '../../objects/jobs/job-figures.ts';

const LONG_RUN_MS = 3_600_000;
const NOTES_MAX = 10;
const ADVICE = 'If it hangs, restart its replica, and set timeoutMs';

export function longRunNotes(appName: string, tree: Coordinator, nowMs: number): readonly string[] {
  const root = `${APPS_PATH}/${encodeName(appName)}`;
  const childrenOf = (path: string): [string, ZnodeView][] => {
    const parent = tree.getChildren(path, [], undefined);
    return (typeof parent === 'object' ? parent.childNames() : []).flatMap((name) => {
      const znode = tree.getData(`${path}/${name}`, [], undefined);
      return typeof znode === 'object' ? [[JSON.stringify(decodeName(name)), znode]] : [];
    });
  };
  const notes: string[] = [];
  for (const [name, { data }] of childrenOf(`${root}/crons`)) {
    const { running, nextMs = nowMs } = decodeRecord<CronState>(Buffer.from(data ?? [])) ?? {};
    const startedMs = running?.[0]?.startedMs ?? nowMs;
    if (nowMs - Math.max(nextMs, startedMs) < CRON_OVERDUE_MS) continue;
    const since = formatDuration(nowMs - startedMs);
    notes.push(`a run of cron ${name} has lasted ${since}, and blocks the next. ${ADVICE}`);
  }
  for (const [name, { path }] of childrenOf(`${root}/queues`)) {
    const startedMs = childrenOf(`${path}/taken`).reduce(
      (ms, [, it]) => Math.min(ms, it.ctime),
      nowMs,
    );
    if (nowMs - startedMs < LONG_RUN_MS) continue;
    notes.push(
      `an item of queue ${name} has run for ${formatDuration(nowMs - startedMs)}. ${ADVICE}`,
    );
  }
  return notes.slice(0, NOTES_MAX);
}
