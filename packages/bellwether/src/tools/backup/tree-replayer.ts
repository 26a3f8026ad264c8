import {
  Catalogue,
  type BackupKind,
  embeddedInitialState,
  type Part,
  type Replayer,
  type ToInitialState,
} from '@bellwether/cluster/internal';
import { Coordinator, freeze } from '@bellwether/coordination';
import type { Entry, LogIndex } from '@bellwether/raft';
import { firstZxidOf } from '@bellwether/zookeeper-files';
import { checkAppFormat } from '../../objects/app-format.ts';
import { ZXIDS_PER_MS } from '../../objects/app-znodes.ts';
import { withCatalogue } from '../../node/groups/catalogue-format.ts';
import { backupOf } from '../../zookeeper/backup-format/backup-content.ts';
import { zxidAfterRestore } from '../../zookeeper/backup-format/backup-reader.ts';
import { BACKUP_LIMITS } from '../../zookeeper/backup-format/limits.ts';
import { applyEntry } from '../../zookeeper/history/apply-entry.ts';
import { applyToCatalogue, checkIsOfTree, restoreChunks } from '../migrate/bellwether-state.ts';
import { coordinatorOf, loadTree } from './loaded-backup.ts';

/** A quick succession of restarts puts an application's zxids a few seconds ahead of the clock. */
const CLOCK_LEAD_MS_MAX = 5_000;

/** Rebuilds a server's tree and, for the default group, the catalogue of groups. */
export class TreeReplayer implements Replayer {
  readonly catalogue = new Catalogue();
  readonly #coordinator = new Coordinator();

  restore(chunks: Iterable<Uint8Array>, index: LogIndex): void {
    restoreChunks({ coordinator: this.#coordinator, catalogue: this.catalogue }, chunks, index);
  }

  apply(entry: Entry): void {
    checkIsOfTree(entry);
    applyEntry(this.#coordinator, entry, { lastTerm: 0, lastTimeMs: 0 }, undefined);
    applyToCatalogue(this.catalogue, entry);
  }

  async finish(): Promise<Pick<Part, 'index' | 'bytes' | 'chunks'>> {
    const { zxid, ...content } = await backupOf(freeze(this.#coordinator));
    return { index: zxid, ...content };
  }
}

/**
 * A restored tree starts without sessions and ephemerals, in an epoch above all earlier zxids.
 *
 * @param onTree called with the first zxid of each tree
 */
export function initialStateOf(
  kind: BackupKind,
  aboveZxid: number,
  onTree: (group: string | null, zxid: number) => void,
): ToInitialState {
  return async (part, jump, catalogue) => {
    const isApp = kind === 'app';
    if (isApp && part.group !== null) return embeddedInitialState(kind)(part, jump, undefined);
    const tree = await loadTree(part, isApp ? checkAppFormat : undefined);
    const unseen = jump.origin === 'recovery' ? firstZxidOf(BACKUP_LIMITS.epochsOfLostNodes) : 0;
    const zxid = Math.max(part.index, tree.summary.zxid);
    // The first replica raises the zxids to the clock. After a leap beyond it, a second restore of the
    // same file would repeat fencing tokens.
    const followsClock = isApp && zxid <= (part.timeMs + CLOCK_LEAD_MS_MAX) * ZXIDS_PER_MS;
    const index = followsClock
      ? Math.max(zxid, aboveZxid) + 1
      : zxidAfterRestore(zxid + unseen, aboveZxid);
    const coordinator = coordinatorOf(tree, index);
    onTree(part.group, index);
    const chunks = coordinator.snapshot();
    const all = catalogue === undefined ? chunks : withCatalogue(catalogue, chunks);
    const groups = Buffer.concat([...(catalogue?.snapshot() ?? [])]).toString();
    return {
      index,
      chunks: { [Symbol.iterator]: () => all },
      digest: coordinator.digest() + groups,
    };
  };
}
