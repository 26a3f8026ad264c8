import { gauge, type Metric } from './metric.ts';

/** Present on nodes with scheduled backups. All of them report the cluster's last backup. */
export const BACKUP_METRICS: readonly Metric[] = [
  gauge(
    'bellwether_backup_age_seconds',
    'age of the last good scheduled backup; of the schedule while there is none',
    ({ backups }) => backups && backups.ageMs / 1000,
  ),
  gauge(
    'bellwether_backup_interval_seconds',
    'time between two scheduled backups',
    ({ backups }) => backups && backups.everyMs / 1000,
  ),
  gauge(
    'bellwether_backup_failing',
    '1 if the last attempt at a scheduled backup failed',
    ({ backups }) => backups && Number(backups.failure !== undefined),
  ),
  gauge(
    'bellwether_backup_bytes',
    'size of the last good scheduled backup',
    ({ backups }) => backups?.last?.bytes,
  ),
];
