import { beginWith, Coordinator, type ImportedState } from '@bellwether/coordination';
import { epochOf, type Proof, zookeeperPassword, zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { loadZookeeper } from '../migrate/zookeeper-state.ts';
import type { Copy } from './follower.ts';
import {
  byPosition,
  type OldFiles,
  readAfter,
  type LogPosition,
  positionFrom,
} from './old-files.ts';

/** The summary by which nodes compare their final states. */
export interface StateSummary extends LogPosition {
  readonly znodes: number;
  readonly sessions: number;
  /** The result of the check against ZooKeeper's digest. */
  readonly digest: Proof['digest'];
  /** Bellwether's own digest, which includes ACLs and sessions. */
  readonly stateDigest: string;
  readonly timeMs: number;
}

/** The newest state that one node has of a stopped ensemble. */
export interface LastState {
  readonly summary: StateSummary;
  readonly state: ImportedState;
}

/** A node's in-memory state: a live copy, or the result of an earlier attempt. */
export interface Known {
  readonly copy: Copy | undefined;
  readonly epoch: number;
  readonly earlier: LastState | undefined;
}

/**
 * Adds any newer transactions from the logs on this machine. Consumes the copy.
 *
 * @returns undefined if there is neither a copy nor a log
 * @throws DataError; ZookeeperFileError; the system's error
 */
export async function lastStateOf(
  { copy, epoch, earlier }: Known,
  files: readonly OldFiles[],
  progress: Progress,
): Promise<LastState | undefined> {
  const known = copy
    ? { epoch: Math.max(epoch, epochOf(copy.zxid)), zxid: copy.zxid }
    : earlier?.summary;
  const best = files
    .map((each) => ({ ...each, ...positionFrom(each, known?.zxid ?? 0) }))
    .sort(byPosition)
    .at(-1);
  if (best === undefined || (known !== undefined && byPosition(best, known) <= 0)) {
    return copy && known ? ofCopy(copy, known.epoch) : earlier;
  }
  // Across an election, zxids do not show whether a log has all of the previous epoch.
  if (copy !== undefined && best.epoch === epoch) {
    readAfter(best.source, copy.zxid, (transaction) => void copy.apply(transaction));
    if (copy.zxid === best.zxid && copy.digest !== 'differs') return ofCopy(copy, epoch);
  }
  return await ofFiles(best, progress);
}

function ofCopy(copy: Copy, epoch: number): LastState {
  copy.finish();
  const { zxid, digest, timeMs } = copy;
  return finished(copy.tree, copy.sessions, { epoch, zxid, digest, timeMs });
}

async function ofFiles(
  { source, epoch }: OldFiles & LogPosition,
  progress: Progress,
): Promise<LastState> {
  const found = await loadZookeeper(source, { progress, damage: 'refuse' });
  const { lastZxid: zxid, lastTimeMs: timeMs, proof, gaps, withoutAcl } = found;
  if (gaps.length > 0 || withoutAcl.length > 0 || proof.digest === 'differs') {
    throw new DataError(
      `${source.name} is incomplete up to ${zxidText(zxid)}: see "bellwether inspect"`,
    );
  }
  return finished(found.state, found.sessions, { epoch, zxid, digest: proof.digest, timeMs });
}

function finished(
  state: ImportedState,
  sessions: ReadonlyMap<bigint, number>,
  known: Omit<StateSummary, 'znodes' | 'sessions' | 'stateDigest'>,
): LastState {
  const [orphan] = state.finish(
    Array.from(sessions, ([clientId, timeoutMs]) => ({
      clientId,
      timeoutMs,
      passwd: zookeeperPassword(clientId),
    })),
  );
  if (orphan !== undefined) throw new DataError(`${orphan} has no parent`);
  const coordinator = coordinatorOf(state, known.zxid);
  const counts = { znodes: coordinator.znodeCount, sessions: sessions.size };
  return { state, summary: { ...known, ...counts, stateDigest: coordinator.digest() } };
}

/** Builds a coordinator from the finished state, at `index`. */
export function coordinatorOf(state: ImportedState, index: number): Coordinator {
  const coordinator = new Coordinator();
  beginWith(coordinator, state, index);
  return coordinator;
}
