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
      hasJobs(app) &&
      'leaves the other replicas without the majority that their running jobs need',
  ];
  return harms.filter(Boolean).join(', and ') || undefined;
}

/** On any replica. */
function hasJobs({ client, context, root }: ExitingApp): boolean {
  const tree = context.localTree?.(client);
  return ['queues', 'crons'].some((it) => typeof tree?.getData(`${root}/${it}`) === 'object');
}
