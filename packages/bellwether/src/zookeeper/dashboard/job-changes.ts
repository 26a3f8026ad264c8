/* The dashboard's changes of queues and cron jobs. They call the same functions as an application. */
import type { Client } from '@bellwether/client';
import { z } from 'zod';
import { APPS_PATH } from '../../objects/app-znodes.ts';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';
import { pauseCron, resumeCron, runCronNow } from '../../objects/jobs/cron-control.ts';
import { QueueAdmin } from '../../objects/queues/queue-admin.ts';

const pathIn = (folder: string) =>
  z.string().regex(new RegExp(`^${APPS_PATH}/[^/]+/${folder}/[^/]+$`), {
    error: `must have the form ${APPS_PATH}/APP/${folder}/NAME`,
  });

export const QUEUE_CHANGE = z.discriminatedUnion('action', [
  z.strictObject({ action: z.enum(['pause', 'resume']), path: pathIn('queues') }),
  z.strictObject({
    action: z.enum(['retry', 'remove']),
    path: pathIn('queues'),
    ids: z.union([z.literal('all'), z.array(z.string())], {
      error: 'must be "all", or a list of strings',
    }),
  }),
]);

export const CRON_CHANGE = z.strictObject({
  action: z.enum(['pause', 'resume', 'run']),
  path: pathIn('crons'),
});

/** Resolves with the number of failed items that were retried or removed. */
export async function changeQueue(
  client: Client,
  wanted: z.infer<typeof QUEUE_CHANGE>,
): Promise<{ readonly count?: number }> {
  // Fails unless the queue exists, and the user may see it.
  await client.getData(wanted.path);
  const admin = new QueueAdmin(client, wanted.path, () => client.runtime.wallMs());
  if (wanted.action === 'retry') return { count: await admin.retryFailed(wanted.ids) };
  if (wanted.action === 'remove') return { count: await admin.removeFailed(wanted.ids) };
  await admin[wanted.action]();
  return {};
}

const CRON_ACTIONS = { pause: pauseCron, resume: resumeCron, run: runCronNow };

export async function changeCron(
  client: Client,
  { action, path }: z.infer<typeof CRON_CHANGE>,
): Promise<object> {
  await client.getData(path);
  await CRON_ACTIONS[action](client, path, { timeoutMs: DASHBOARD_LIMITS.changeMsMax });
  return {};
}
