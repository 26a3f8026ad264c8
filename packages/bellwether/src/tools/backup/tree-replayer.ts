import {
  Catalogue,
  COMMAND_HEADER_BYTES,
  isEmbeddedCommand,
  isEmbeddedSnapshot,
  type Part,
  type Replayer,
  Survivors,
  type ToInitialState,
} from '@bellwether/cluster/internal';
import { Coordinator, freeze } from '@bellwether/coordination';
import type { Entry, LogIndex } from '@bellwether/raft';
import { firstZxidOf } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { withCatalogue } from '../../node/groups/catalogue-format.ts';
import { backupOf } from '../../zookeeper/backup-format/backup-content.ts';
import { zxidAfterRestore } from '../../zookeeper/backup-format/backup-reader.ts';
import { BACKUP_LIMITS } from '../../zookeeper/backup-format/limits.ts';
import { applyEntry } from '../../zookeeper/history/apply-entry.ts';
import { applyToCatalogue, restoreChunks } from '../migrate/bellwether-state.ts';
import { ownDirectoryIn } from '../migrate/sources.ts';
import { coordinatorOf, loadTree } from './loaded-backup.ts';

/** Reads the data directories of stopped servers. @throws as `Survivors`; DataError */
export const survivingServers = (paths: readonly string[]): Survivors =>
  new Survivors(paths.map(ownDirectoryIn), 'server', () => new TreeReplayer());

/** Rebuilds a server's tree and, for the default group, the catalogue of groups. */
class TreeReplayer implements Replayer {
  readonly catalogue = new Catalogue();
  readonly #coordinator = new Coordinator();

  restore(chunks: Iterable<Uint8Array>, index: LogIndex): void {
    restoreChunks(
      { coordinator: this.#coordinator, catalogue: this.catalogue },
      ofServer(chunks),
      index,
    );
  }

  apply(entry: Entry): void {
    const { kind, data, term } = entry;
    if (kind === 'command' && isEmbeddedCommand(data.subarray(COMMAND_HEADER_BYTES), term)) {
      throw ofProgram();
    }
    applyEntry(this.#coordinator, entry, { lastTerm: 0, lastTimeMs: 0 }, undefined);
    applyToCatalogue(this.catalogue, entry);
  }

  async finish(): Promise<Pick<Part, 'index' | 'bytes' | 'chunks'>> {
    const { zxid, ...content } = await backupOf(freeze(this.#coordinator));
    return { index: zxid, ...content };
  }
}

function* ofServer(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  let isFirst = true;
  for (const chunk of chunks) {
    if (isFirst && isEmbeddedSnapshot(chunk)) throw ofProgram();
    isFirst = false;
    yield chunk;
  }
}

const ofProgram = (): DataError =>
  new DataError(
    'this is the data of a program that embeds the library, and only its state machine can read it: ' +
      'call recoverCluster() or backupStoppedNodes() in that program (docs/operating/backup.md)',
  );

/**
 * A restored tree starts without sessions and ephemerals, in an epoch above all earlier zxids.
 *
 * @param onTree called with the first zxid of each group
 */
export function treeInitialState(
  aboveZxid: number,
  onTree: (group: string | null, zxid: number) => void,
): ToInitialState {
  return async (part, { origin }, catalogue) => {
    const tree = await loadTree(part);
    const unseen = origin === 'recovery' ? firstZxidOf(BACKUP_LIMITS.epochsOfLostNodes) : 0;
    const index = zxidAfterRestore(Math.max(part.index, tree.summary.zxid) + unseen, aboveZxid);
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
