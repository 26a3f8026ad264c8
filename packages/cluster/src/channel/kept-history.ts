import { realTime } from '@bellwether/basics';
import { HISTORY_LIMITS, HistoryKeeper, type HistoryBounds } from '@bellwether/storage';

/** By data directory: the default log and the groups' journal share one history, and its bounds. */
const keepers = new Map<string, HistoryKeeper>();

/** The history of a node, which is pruned for as long as this thread runs. */
export function historyOf(
  directories: readonly [data: string, ...log: string[]],
  bounds: HistoryBounds,
): HistoryKeeper {
  const known = keepers.get(directories[0]);
  if (known !== undefined) return known;
  const keeper = new HistoryKeeper(directories, bounds);
  keepers.set(directories[0], keeper);
  const pruneLater = (): void => {
    const prune = (): void => void keeper.prune().then(pruneLater);
    realTime.setTimeout(prune, HISTORY_LIMITS.pruneEveryMs).unref();
  };
  pruneLater();
  return keeper;
}
