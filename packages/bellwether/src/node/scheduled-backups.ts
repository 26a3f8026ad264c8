import { BackupSchedule, type BackupSource } from '@bellwether/cluster/internal';
import { assert } from '../common/assert.ts';
import { serverIdOf } from '../common/server-id.ts';
import { MessageKind } from './peer-messages.ts';
import type { Replica } from './replica.ts';

/** Returns undefined without the setting `backups`. The consensus must have started. */
export function scheduleBackups(
  { options, messages }: Replica,
  source: BackupSource | undefined,
): BackupSchedule | undefined {
  const { backups, nodeId } = options.settings;
  if (backups === undefined) return undefined;
  assert(source !== undefined, 'the protocol supports scheduled backups');
  return new BackupSchedule(backups, {
    ...options,
    serverId: serverIdOf(nodeId),
    listen: (onMessage) => messages.on(MessageKind.backupRecord, onMessage),
    source,
  });
}
