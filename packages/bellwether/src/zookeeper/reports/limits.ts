export const REPORT_LIMITS = {
  /** How long a report waits for another node. It then lacks that node's part. */
  peerMsMax: 500,
  /** The longest time for which a paced report holds the event loop. */
  sliceMs: 0.25,
  /** The share of a core that all paced reports of a process use, after a first burst. */
  cpuShare: 0.05,
  burstMs: 100,
} as const;
