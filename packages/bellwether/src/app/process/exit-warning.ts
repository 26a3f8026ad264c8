import { decodeRecord } from '../../objects/app-znodes.ts';
import type { CronState } from '../../objects/jobs/cron-state.ts';
import type { App } from '../app.ts';
import { loggerFor } from '../log.ts';
import type { AppSettings } from '../options.ts';
import { onExit } from './exit-hooks.ts';
import { hasStopSignal } from './stop-signals.ts';

type ExitingApp = Pick<App, 'client' | 'context' | 'isLastOfMajority' | 'root'>;

/** Warns if the process is stopped without `app.close()`, and that cuts off jobs. */
export function warnOfCutJobsAtExit(app: ExitingApp, settings: AppSettings): void {
  const warn = (code: number): void => {
    const harm = code === 0 || hasStopSignal() ? harmOf(app) : undefined;
    if (harm === undefined) return;
    // A logger of the program may write only in a later turn of the event loop.
    loggerFor(typeof settings.log === 'object' ? 'warn' : settings.log).warn(
      `the process exits before the application has closed, which ${harm}: ` +
        'call `await app.close()` before the exit, to let them finish',
    );
  };
  app.client.once('closed', onExit('report', warn, settings));
}

function harmOf(app: ExitingApp): string | undefined {
  const { running } = app.context.windDown;
  const harms = [
    running > 0 && `cuts off its running queue items and cron runs (${running})`,
    app.isLastOfMajority &&
      countJobs(app) > running &&
      'leaves the other replicas without the majority that their running jobs need',
  ];
  return harms.filter(Boolean).join(', and ') || undefined;
}

/** The running queue items and cron runs of all replicas. */
function countJobs({ client, context, root }: ExitingApp): number {
  const tree = context.localTree?.(client);
  const at = (path: string) => {
    const znode = tree?.getData(`${root}/${path}`);
    return typeof znode === 'object' ? znode : undefined;
  };
  let count = 0;
  for (const name of at('queues')?.childNames() ?? [])
    count += at(`queues/${name}/taken`)?.numChildren ?? 0;
  for (const name of at('crons')?.childNames() ?? [])
    count +=
      decodeRecord<CronState>(Buffer.from(at(`crons/${name}`)?.data ?? []))?.running?.length ?? 0;
  return count;
}
