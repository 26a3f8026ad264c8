import { askWord, type Server } from '../../remote/ask-word.ts';

const ASK_MS_MAX = 2_000;

/** A node's flush statistics since its process started. */
export interface FlushStats {
  readonly flushes: number;
  /** Mean, ms. */
  readonly flushMs: number;
}

/** Reads them from `mntr`; undefined if they are unavailable. */
export async function flushStats(server: Server): Promise<FlushStats | undefined> {
  try {
    const text = await askWord(server, 'mntr', ASK_MS_MAX);
    const flushMs = /^zk_avg_fsynctime\s+([\d.]+)/m.exec(text)?.[1];
    const flushes = /^zk_cnt_fsynctime\s+(\d+)/m.exec(text)?.[1];
    if (flushMs === undefined || flushes === undefined) return undefined;
    return { flushes: Number(flushes), flushMs: Number(flushMs) };
  } catch {
    return undefined;
  }
}
