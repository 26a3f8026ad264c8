import { realTime } from '@bellwether/basics';
import {
  BackupSchedule,
  type ScheduleParts,
} from '../../service/backup/schedule/backup-schedule.ts';
import { resolveBackups } from '../../service/backup/settings.ts';
import type { ConsensusClient } from '../../service/channel/consensus-client.ts';
import type { DatabaseFacts } from '../database-facts.ts';
import type { ClusterOptions } from '../options.ts';
import type { Image } from '../../service/backup/image.ts';

interface ScheduledNode extends Pick<ScheduleParts, 'listen'> {
  readonly options: Pick<ClusterOptions, 'backups' | 'dataDir' | 'clusterId' | 'onEvent'>;
  readonly database: DatabaseFacts | undefined;
}

/** The state of a `Cluster`, or of all groups of a `ClusterHost`. */
export interface ScheduledState {
  /** False unless it is known to hold no data. */
  readonly isBlank: boolean;
  image(): Promise<Image>;
}

/** Starts the scheduled backups of a `Cluster` or a `ClusterHost`, if it has that option. */
export function librarySchedule(
  { options, listen, database }: ScheduledNode,
  consensus: ConsensusClient,
  source: ScheduledState,
): BackupSchedule | undefined {
  const { backups, dataDir, clusterId = 'bellwether', onEvent } = options;
  if (backups === undefined) return undefined;
  const event: ScheduleParts['log']['event'] = (name, text, { file, reason, advice }) => {
    const line = `${text}: ${reason ?? file}${advice === undefined ? '' : `; ${advice}`}`;
    if (onEvent !== undefined) onEvent(line);
    else if (name !== 'scheduledBackupTaken') process.emitWarning(line, 'ClusterDataWarning');
  };
  return new BackupSchedule(resolveBackups(backups), {
    settings: { dataDir, clusterId },
    serverId: consensus.nodeId,
    log: { event },
    nowMs: () => realTime.nowMs(),
    wallMs: () => realTime.wallMs(),
    every: (intervalMs, action) => consensus.every(intervalMs, action),
    consensus,
    listen,
    source: {
      get contents() {
        return source.isBlank ? 'empty' : 'written';
      },
      remedyFor: ({ file }) =>
        `stop the cluster, call restoreBackup(${JSON.stringify(file)}, { to: directories }), and start it on those`,
      isPremature: () => database?.isImporting() === true,
      save: async (write) => write(await source.image()),
    },
  });
}
