import { epochOf, zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import type { Source, ZookeeperSource } from './sources.ts';
import { readLog } from './zookeeper-state.ts';

/** The log position of one server. */
interface Standing {
  readonly source: ZookeeperSource;
  /** The epoch of the last leader that it followed, or that ordered its last transaction. */
  readonly epoch: number;
  readonly zxid: number;
}

export interface BestSource {
  readonly source: ZookeeperSource;
  /** The highest epoch of all servers. */
  readonly epoch: number;
  /** Notes on why it was chosen, or on its risks. */
  readonly notes: readonly string[];
}

/**
 * Picks the server that would win an election: highest epoch, then highest zxid. Any other server
 * may lack committed transactions, or have uncommitted ones.
 *
 * @throws DataError; ZookeeperFileError
 */
export async function bestSource(
  sources: readonly Source[],
  progress: Progress,
): Promise<BestSource> {
  const standings: Standing[] = [];
  for (const source of sources) {
    if (source.kind === 'bellwether') {
      throw new DataError(`${source.name} is already Bellwether data: start a node with it`);
    }
    standings.push(await standingOf(source, progress));
  }
  const [best, ...others] = standings.sort((a, b) => b.epoch - a.epoch || b.zxid - a.zxid);
  if (best === undefined) throw new DataError('missing data directory');
  const { source, epoch } = best;
  return { source, epoch, notes: notesOn(best, others) };
}

function notesOn(best: Standing, others: readonly Standing[]): readonly string[] {
  const textOf = ({ epoch, zxid }: Standing): string => `epoch ${epoch}, ${zxidText(zxid)}`;
  if (others.length > 0) {
    const rest = others.map((other) => `${other.source.name} (${textOf(other)})`).join(', ');
    return [`an election would choose ${best.source.name} (${textOf(best)}) over ${rest}`];
  }
  if (best.source.currentEpoch === undefined) return [];
  return [
    'this is one server of an ensemble, which may lack the newest writes: give the directories of a majority',
  ];
}

/** Uses the last log with a transaction, or the newest snapshot if that is later. */
async function standingOf(source: ZookeeperSource, progress: Progress): Promise<Standing> {
  let zxid = source.snapshots.at(-1)?.zxid ?? 0;
  for (const log of source.logs.toReversed()) {
    let lastZxid = 0;
    progress.begin(`scanning ${log.path}`, log.bytes);
    // Damage is reported later, when the chosen source is loaded.
    await readLog(log, { progress, damage: 'skip' }, (transaction) => {
      lastZxid = Math.max(lastZxid, transaction.zxid);
    });
    zxid = Math.max(zxid, lastZxid);
    if (lastZxid > 0) break;
  }
  // A server may have crashed between writing its log and its epoch file.
  return { source, zxid, epoch: Math.max(source.currentEpoch ?? 0, epochOf(zxid)) };
}
