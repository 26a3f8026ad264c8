import type { LogRetention } from '@bellwether/cluster';
import { SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN } from '@bellwether/storage';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import type { ZooSettings } from './zoo-cfg/zoo-settings.ts';

/** The lowest and the highest value of each setting of `retention`. */
export const RETENTION_RANGES: Readonly<Record<keyof LogRetention, readonly [number, number]>> = {
  snapshotAfterBytes: [1_024, 2 ** 40],
  entriesKept: [0, 2 ** 31 - 1],
  segmentBytes: [SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX],
};

/** ZooKeeper's `snapCount` counts transactions, not bytes, so the keys are our own. */
export function readZooRetention(settings: ZooSettings): ServerConfig['retention'] {
  const read = (key: keyof LogRetention): number | undefined =>
    settings.whole(`bellwether.retention.${key}`, ...RETENTION_RANGES[key]);
  return {
    snapshotAfterBytes: read('snapshotAfterBytes'),
    entriesKept: read('entriesKept'),
    segmentBytes: read('segmentBytes'),
  };
}
