/* Whether a replica's folders allow it to run the program. Pure, like the decisions. */
import { ADOPT_MARKER, type FolderStatus } from '@bellwether/folder';
import { formatBytes } from '../../common/text/bytes.ts';
import { shellWord } from '../../common/printed-commands.ts';
import type { Obstacle } from '../decisions/standing.ts';

/** What a replica has in the folders that the cluster does not have yet. */
export interface Offer {
  /** Their names, sorted. */
  readonly folders: readonly string[];
  readonly files: number;
  readonly bytes: number;
  /** Of their contents. It is computed only if another replica has files too. */
  readonly fingerprint?: string | undefined;
}

/** The part of a replica's metadata that concerns its folders. */
export interface DataStanding {
  readonly offer?: Offer | undefined;
  /** An operator has marked its folders to replace the cluster's. */
  readonly isChosen?: boolean | undefined;
  /** Its id in the folders' group. */
  readonly node?: number | undefined;
}

export interface Peer {
  readonly name: string;
  /** Undefined if it runs without `--data`. */
  readonly data?: DataStanding | undefined;
}

export interface Circumstances {
  readonly status: FolderStatus;
  readonly own: Peer;
  readonly others: readonly Peer[];
  /** The replicas that a first start waits for, and those that vote on the folders so far. */
  readonly expected: number;
  readonly voters: number;
  readonly version: number;
  /** The paths of this replica's folders, by name. */
  readonly paths: ReadonlyMap<string, string>;
}

const listOf = (peers: readonly Peer[]): string =>
  peers
    .map(({ name }) => name)
    .sort()
    .join(', ');

/** Each `what` completes "this replica ...". */
export function obstacleOf(circumstances: Circumstances): Obstacle | undefined {
  const { status, others, version, voters, expected } = circumstances;
  const chosen = others.filter((it) => it.data?.isChosen);
  if (status.missing.length > 0) {
    const flags = status.missing.map((name) => `--data ${shellWord(`${name}=DIR`)}`).join(' ');
    const what = `lacks the cluster's folder ${status.missing.join(', ')}`;
    return { name: 'dataFolderMissing', what, advice: `start it with ${flags}` };
  }
  if (status.problem !== undefined) {
    const what = `cannot keep its copy of the data: ${status.problem}`;
    return { name: 'dataFailed', what, advice: 'correct that; it continues by itself' };
  }
  if (status.chosen.length > 0 && chosen.length > 0) {
    const what = `has the file ${ADOPT_MARKER}, and so has ${listOf(chosen)}`;
    return { name: 'dataDiffers', what, advice: 'delete all but one, and restart those replicas' };
  }
  if (status.chosen.length === 0 && status.version > version) {
    const what = `has --data-version ${version}, but the data has version ${status.version}`;
    const advice =
      'deploy the newer release there; to go back, see docs/guides/run-data.md#going-back';
    return { name: 'dataTooNew', what, advice };
  }
  if (status.edited.length > 0) return edited(circumstances);
  const isFirst = status.unadopted.some((it) => !status.chosen.includes(it));
  const ofFirstStart = isFirst ? obstacleToAdoption(circumstances) : undefined;
  if (ofFirstStart !== undefined) return ofFirstStart;
  const votersMin = Math.min(expected, isFirst ? 3 : 2);
  if (status.unadopted.length > 0 && voters < votersMin)
    return waiting('for the others to copy it');
  return status.isReady ? undefined : COPYING;
}

export const COPYING: Obstacle = {
  name: 'dataCopying',
  what: 'is bringing its copy of the data up to date',
  advice: 'wait for that before you stop another replica',
};

const waiting = (what: string, advice = 'this takes a moment'): Obstacle => ({
  name: 'dataWaiting',
  what: `waits ${what}`,
  advice,
});

function adviceToChoose(folders: readonly string[], paths: Circumstances['paths']): string {
  const markers = folders.map((it) => shellWord(`${paths.get(it)}/${ADOPT_MARKER}`));
  return `run "touch ${markers.join(' ')}" on the replica whose files the cluster should have`;
}

/**
 * It lasts until another replica runs the program, and so asks only if all were edited. Equal edits
 * are not adopted unasked, because an image's initial files in every folder look the same.
 */
function edited({ status, paths }: Circumstances): Obstacle {
  const places = status.edited.map((it) => paths.get(it)).join(' and ');
  const what = `does not know which data counts, because ${places} was changed while it was stopped`;
  const keep =
    "To keep the cluster's data instead, empty that folder on one replica, and restart it";
  return { name: 'dataEdited', what, advice: `${adviceToChoose(status.edited, paths)}. ${keep}` };
}

/** An absent replica may have the only real folder, so nothing is adopted without hearing all. */
function obstacleToAdoption({ status, own, others, expected, paths }: Circumstances) {
  const all = [own, ...others];
  const choose = adviceToChoose(status.unadopted, paths);
  const chosen = others.filter((it) => it.data?.isChosen);
  if (chosen.length > 0) return waiting(`for the folder of ${listOf(chosen)}`);
  if (all.length < expected) {
    const what = `for all ${expected} replicas before the first start, because any may have the data`;
    return waiting(what, `start the others, or ${choose}`);
  }
  const folders = status.unadopted.toSorted().join('/');
  const silent = all.filter((it) => it.data?.offer?.folders.join('/') !== folders);
  if (silent.length > 0) {
    const advice = `give all replicas the same --data, or ${choose}`;
    return waiting(`to learn what the folder holds on ${listOf(silent)}`, advice);
  }
  const filled = all.filter((it) => it.data!.offer!.files > 0);
  const fingerprints = new Set(filled.map((it) => it.data!.offer!.fingerprint));
  if (filled.length > 1 && fingerprints.has(undefined))
    return waiting('while the folders are compared');
  if (fingerprints.size > 1) {
    const sizes = filled
      .map(({ name, data }) => `${name} has ${describeFiles(data!.offer!)}`)
      .sort();
    const what = `does not know which folder is right, because they differ: ${sizes.join('; ')}`;
    return { name: 'dataDiffers', what, advice: `${choose}; the others' files are then set aside` };
  }
  const isSource = filled.length === 0 || filled.includes(own);
  return isSource ? undefined : waiting(`for the folder of ${listOf(filled)}`);
}

export const describeFiles = ({ files, bytes }: Pick<Offer, 'files' | 'bytes'>): string =>
  `${files} file${files === 1 ? '' : 's'} of ${formatBytes(bytes)}`;
