import type { WorkCounts } from './work-counts.ts';

/** Receives a driver's events for metrics. */
export type WorkListener = Omit<WorkCounts, 'report'> & Partial<Pick<WorkCounts, 'report'>>;

const ignore = (): void => {};

/** For named groups: the statistics would be a third of a group's memory. */
export const NO_COUNTS: WorkListener = {
  onReady: ignore,
  onMessage: ignore,
  onConnected: ignore,
  onDisconnected: ignore,
  onSnapshotSent: ignore,
  onAdmissionBegin: ignore,
  onAdmissionEnd: ignore,
  onFlushed: ignore,
  onSnapshotBegin: ignore,
  onSnapshotEnd: ignore,
  onRestoreBegin: ignore,
  onRestoreEnd: ignore,
};
