import { beginWith, Coordinator } from '@bellwether/coordination';
import {
  epochOf,
  firstZxidOf,
  type Proof,
  zookeeperPassword,
  ZXID_MAX,
  zxidText,
} from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { bestSource } from './best-source.ts';
import type { Source } from './sources.ts';
import { type LoadOptions, loadZookeeper, type ZookeeperState } from './zookeeper-state.ts';

export interface ImportOptions {
  readonly progress: Progress;
  readonly damage: LoadOptions['damage'];
  /** recent: keep them if the last transaction is recent enough for their clients to return. */
  readonly sessions: 'keep' | 'drop' | 'recent';
  readonly nowMs: number;
}

export interface ImportReport {
  readonly source: string;
  readonly znodes: number;
  readonly sessions: number;
  readonly sessionsDropped: number;
  readonly ephemeralsDeleted: number;
  /** The zxid of the last transaction that was read. */
  readonly lastZxid: string;
  /** The new cluster's first zxid, above any that a client has seen. */
  readonly nextZxid: string;
  readonly digest: Proof['digest'];
  /** The digest of the imported state; equal on all nodes that import the same data. */
  readonly stateDigest: string;
  readonly notes: readonly string[];
}

export interface ImportedTree {
  readonly coordinator: Coordinator;
  /** The time of its last transaction. */
  readonly timeMs: number;
  readonly report: ImportReport;
}

/** After this long, no client is expected to resume its session. */
const RECENT_MS = 3_600_000;
const PATHS_NAMED = 3;

/**
 * Builds the initial state of a group from ZooKeeper's files, which stay unchanged.
 *
 * @throws DataError; ZookeeperFileError; the system's error
 */
export async function readEnsemble(
  sources: readonly Source[],
  options: ImportOptions,
): Promise<ImportedTree> {
  const { progress, damage } = options;
  const best = await bestSource(sources, progress);
  let before = 0;
  const keepsSessions = (count: number, lastTimeMs: number): boolean => {
    before = count;
    if (options.sessions !== 'recent') return options.sessions === 'keep';
    return options.nowMs - lastTimeMs < RECENT_MS;
  };
  const found = await loadZookeeper(best.source, { progress, damage, keepsSessions });
  const notes = [...best.notes, ...found.notes, ...checked(found, damage)];
  // A backup's file name does not reveal its epoch.
  const epoch = Math.max(best.epoch, epochOf(found.lastZxid));
  const index = firstZxidOf(epoch + 1);
  if (index > ZXID_MAX) throw new DataError(`epoch ${epoch} is too large`);
  const coordinator = settled(found, index);
  const report = {
    source: best.source.name,
    znodes: coordinator.znodeCount,
    sessions: found.sessions.size,
    sessionsDropped: before - found.sessions.size,
    ephemeralsDeleted: found.ownerless.length,
    lastZxid: zxidText(found.lastZxid),
    nextZxid: zxidText(index),
    digest: found.proof.digest,
    stateDigest: coordinator.digest(),
    notes,
  };
  return { coordinator, timeMs: found.lastTimeMs, report };
}

/** Throws on signs of data loss, or returns them as notes with --skip-damaged. */
function checked(found: ZookeeperState, damage: LoadOptions['damage']): readonly string[] {
  const { gaps, proof, withoutAcl } = found;
  const [gap] = gaps;
  const problems = [
    ...(gap === undefined
      ? []
      : [`transactions are missing between ${zxidText(gap.after)} and ${zxidText(gap.before)}`]),
    ...(proof.digest === 'differs'
      ? ['the digest differs from the one that the server recorded, so logs are missing']
      : []),
    ...(withoutAcl.length === 0 ? [] : [`no ACL is known for ${some(withoutAcl)}`]),
  ];
  if (problems.length === 0) return [];
  if (damage === 'skip' && withoutAcl.length === 0) return problems;
  const advice = withoutAcl.length > 0 ? '' : ', or import what is readable with --skip-damaged';
  const refusal = `${problems.join('; ')}: use the directory of another server${advice}`;
  const read = `read: ${[found.snapshot ?? 'no snapshot', ...found.logs].join(', ')}`;
  throw new DataError([refusal, read, ...found.notes].join('\n'));
}

function settled({ state, sessions }: ZookeeperState, index: number): Coordinator {
  const kept = [...sessions].map(([clientId, timeoutMs]) => {
    return { clientId, timeoutMs, passwd: zookeeperPassword(clientId) };
  });
  const orphans = state.finish(kept);
  if (orphans.length > 0) {
    throw new DataError(`${some(orphans)} have no parent: use the directory of another server`);
  }
  const coordinator = new Coordinator();
  beginWith(coordinator, state, index);
  return coordinator;
}

function some(paths: readonly string[]): string {
  const more = paths.length - PATHS_NAMED;
  const named = paths.slice(0, PATHS_NAMED).join(', ');
  return more > 0 ? `${named} and ${more} more` : named;
}
