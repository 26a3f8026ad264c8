/*
 * Replicas without disks cannot notice that they have lost their queues, because nothing is left to
 * compare with. So the risk is reported beforehand.
 */
import { retry } from '@bellwether/client/internal';
import type { Coordinator } from '@bellwether/coordination';
import { APPS_PATH, encodeName } from '../objects/app-znodes.ts';
import type { AppContext } from '../objects/context.ts';
import type { AppSettings } from './options.ts';

const RISK =
  'only in memory: if all replicas stop or crash together, the waiting items are lost, as are maps ' +
  'and counters. Give each replica a dataDir (BELLWETHER_DATA_DIR) or, if this is intended, set ' +
  'allowMemoryOnly: true (BELLWETHER_ALLOW_MEMORY_ONLY=true)';

/** True for a clustered replica without a disk, unless its program accepts that. */
export const lacksDisk = ({ discovery, dataDir, allowMemoryOnly }: AppSettings): boolean =>
  discovery !== undefined && dataDir === undefined && allowMemoryOnly !== true;

/** Also creates the queues' folder, so that every replica knows of a queue before its first item. */
export function warnOfMemoryOnly({ client, root, warn }: AppContext, queue: string): void {
  warn?.(`queue ${JSON.stringify(queue)} is ${RISK}`);
  retry(client, () => client.ensurePath(`${root}/queues`)).catch(() => undefined);
}

/** It is a note, because a problem would fail the health checks of a cluster that works. */
export function memoryOnlyNotes(settings: AppSettings, tree: Coordinator): readonly string[] {
  if (!lacksDisk(settings)) return [];
  const folder = tree.getAcl(`${APPS_PATH}/${encodeName(settings.name)}/queues`, []);
  return typeof folder === 'object' ? [`this application's queues are ${RISK}`] : [];
}
