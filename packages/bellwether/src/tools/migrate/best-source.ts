import { epochOf, zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import type { Source, ZookeeperSource } from './sources.ts';
import { readLog } from './zookeeper-state.ts';

/** How far a server was. */
interface Standing {
  readonly source: ZookeeperSource;
  /** The epoch of the last leader that it followed, or that ordered its last transaction. */
  readonly epoch: number;
  readonly zxid: number;
}

export interface BestSource {
  readonly source: ZookeeperSource;
  /** The highest of all servers. */
  readonly epoch: number;
  /** Why it was taken, or what speaks against it, as sentences. */
  readonly notes: readonly string[];
}

/**
 * One server may lack what was committed, or have what never was. An election of the ensemble would take the one with
 * the highest epoch, and then the highest zxid: so does this.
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
      throw new DataError(`${source.name} is Bellwether's own: start a node with it`);
    }
    standings.push(await standingOf(source, progress));
  }
  const [best, ...others] = standings.sort((a, b) => b.epoch - a.epoch || b.zxid - a.zxid);
  if (best === undefined) throw new DataError('name the data directory of a server');
  const { source, epoch } = best;
  return { source, epoch, notes: notesOn(best, others) };
}

function notesOn(best: Standing, others: readonly Standing[]): readonly string[] {
  const textOf = ({ epoch, zxid }: Standing): string => `epoch ${epoch}, ${zxidText(zxid)}`;
  if (others.length > 0) {
    const rest = others.map((other) => `${other.source.name} (${textOf(other)})`).join(', ');
    return [`an election would take ${best.source.name} (${textOf(best)}) before ${rest}`];
  }
  if (best.source.currentEpoch === undefined) return [];
  return [
    'this is one server of an ensemble, which may lack the newest writes: name the directories of a majority',
  ];
}

/** The last log with a transaction tells, or the newest snapshot where there is none behind it. */
async function standingOf(source: ZookeeperSource, progress: Progress): Promise<Standing> {
  let zxid = source.snapshots.at(-1)?.zxid ?? 0;
  for (const log of source.logs.toReversed()) {
    let lastZxid = 0;
    progress.begin(`looking at ${log.path}`, log.bytes);
    // What is damaged is told of when it is read in earnest.
    await readLog(log, { progress, damage: 'skip' }, (transaction) => {
      lastZxid = Math.max(lastZxid, transaction.zxid);
    });
    zxid = Math.max(zxid, lastZxid);
    if (lastZxid > 0) break;
  }
  // A server may have died between its log and the file with its epoch.
  return { source, zxid, epoch: Math.max(source.currentEpoch ?? 0, epochOf(zxid)) };
}
