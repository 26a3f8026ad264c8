import { assert } from '../../common/assert.ts';

/** Every bound of what the dashboard asks for. */
export const DASHBOARD_LIMITS = {
  /** Pages that are told what happens; the admin server has places for others too. */
  viewersMax: 32,
  /** A page that does not take what it is told is let go. */
  unsentBytesMax: 1024 * 1024,
  /** While somebody looks: this node's own state, and that of all nodes. */
  nodeEveryMs: 1_000,
  clusterEveryMs: 2_000,
  clusterMsMax: 2_000,
  /** After a change of leadership, when the consensus has told the rest. */
  changeToldMs: [40, 300],
  /** Load is measured so often, and kept for this long; for an hour in longer steps. */
  loadStepMs: 1_000,
  loadSteps: 180,
  loadLongStep: 10,
  loadLongSteps: 360,
  /** Rows of a list in one answer. */
  rowsMax: 200,
  /** Znodes that are looked at before others have their turn, and in one search. */
  znodesAtOnce: 5_000,
  znodesSearchedMax: 2_000_000,
  /** Bytes shown of a znode's data, unless all of it is asked for. */
  dataBytesShown: 64 * 1024,
  /** Around a znode's data, as JSON. */
  bodyBytesMore: 16 * 1024,
  /** For a change by somebody. */
  changeMsMax: 10_000,
} as const;

assert(
  DASHBOARD_LIMITS.loadLongStep * DASHBOARD_LIMITS.loadLongSteps >= 3_600,
  'the load of an hour is kept',
);
