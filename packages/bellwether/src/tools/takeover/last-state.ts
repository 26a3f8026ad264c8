import { beginWith, Coordinator, type ImportedState } from '@bellwether/coordination';
import { epochOf, type Proof, zookeeperPassword, zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { loadZookeeper } from '../migrate/zookeeper-state.ts';
import type { Copy } from './follower.ts';
import { byStanding, type OldFiles, readBehind, type Standing, standingFrom } from './old-files.ts';

/** What the nodes compare of their last states. */
export interface StateSummary extends Standing {
  readonly znodes: number;
  readonly sessions: number;
  /** Against ZooKeeper's. */
  readonly digest: Proof['digest'];
  /** Bellwether's own, with ACLs and sessions. */
  readonly stateDigest: string;
  readonly timeMs: number;
}

/** The most that one node knows of an ensemble that has stopped. */
export interface LastState {
  readonly summary: StateSummary;
  readonly state: ImportedState;
}

/** What a node has in memory: a copy, or what it made of one at an earlier attempt. */
export interface Known {
  readonly copy: Copy | undefined;
  readonly epoch: number;
  readonly earlier: LastState | undefined;
}

/**
 * Adds what the logs on this machine have beyond what is known. The copy is used up.
 *
 * @returns undefined when there is neither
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
    .map((each) => ({ ...each, ...standingFrom(each, known?.zxid ?? 0) }))
    .sort(byStanding)
    .at(-1);
  if (best === undefined || (known !== undefined && byStanding(best, known) <= 0)) {
    return copy && known ? ofCopy(copy, known.epoch) : earlier;
  }
  // Across an election no zxid tells whether a log has all of the epoch before.
  if (copy !== undefined && best.epoch === epoch) {
    readBehind(best.source, copy.zxid, (transaction) => void copy.apply(transaction));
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
  { source, epoch }: OldFiles & Standing,
  progress: Progress,
): Promise<LastState> {
  const found = await loadZookeeper(source, { progress, damage: 'refuse' });
  const { lastZxid: zxid, lastTimeMs: timeMs, proof, gaps, withoutAcl } = found;
  if (gaps.length > 0 || withoutAcl.length > 0 || proof.digest === 'differs') {
    throw new DataError(
      `${source.name} is not whole up to ${zxidText(zxid)}: "bellwether inspect" tells why`,
    );
  }
  return finished(found.state, found.sessions, { epoch, zxid, digest: proof.digest, timeMs });
}

function finished(
  state: ImportedState,
  sessions: ReadonlyMap<bigint, number>,
  told: Omit<StateSummary, 'znodes' | 'sessions' | 'stateDigest'>,
): LastState {
  const [orphan] = state.finish(
    Array.from(sessions, ([clientId, timeoutMs]) => ({
      clientId,
      timeoutMs,
      passwd: zookeeperPassword(clientId),
    })),
  );
  if (orphan !== undefined) throw new DataError(`${orphan} has no parent`);
  const coordinator = coordinatorOf(state, told.zxid);
  const counts = { znodes: coordinator.znodeCount, sessions: sessions.size };
  return { state, summary: { ...told, ...counts, stateDigest: coordinator.digest() } };
}

/** The finished state as that of an index. */
export function coordinatorOf(state: ImportedState, index: number): Coordinator {
  const coordinator = new Coordinator();
  beginWith(coordinator, state, index);
  return coordinator;
}
