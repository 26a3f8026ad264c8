import { JuteWriter, type Acl } from '@bellwether/protocol';
import { CommandType } from './command.ts';
import { REPLACEMENT_PIECE_BYTES } from './limits.ts';
import { CONFIG_PATH } from './path.ts';
import { SnapshotChunks } from './snapshot-chunks.ts';
import * as records from './snapshot-records.ts';
import { childrenCreatedOf, type StoredZnode } from './stored-znode.ts';
import { kindOfOwner } from './znode-kind.ts';

/**
 * The commands that replace the whole tree: 7, byte step, long id, and then
 *
 *   begin    1
 *   piece    2, a chunk of a snapshot without sessions (the rest)
 *   commit   3, long zxidMin
 *   abandon  4
 */
export const Step = { begin: 1, piece: 2, commit: 3, abandon: 4 } as const;

/** Returns the command that discards a partial replacement. */
export function abandonReplacement(id: number): Uint8Array {
  return stepOf(Step.abandon, id).copy();
}

/** Builds the commands of one replacement from znodes in any order. */
export class ReplacementSteps {
  readonly #id: number;
  readonly #chunks: SnapshotChunks;
  readonly #aclIds = new Map<readonly Acl[], number>();
  #znodes = 0;

  /** @param id distinguishes this replacement from all others */
  constructor(id: number, pieceBytes = REPLACEMENT_PIECE_BYTES) {
    this.#id = id;
    this.#chunks = new SnapshotChunks(pieceBytes);
    records.writeHeaderRecord(this.#chunks.record, 0, records.SnapshotVersion.plain);
    this.#chunks.commit();
  }

  /** The first command. */
  begin(): Uint8Array {
    return stepOf(Step.begin, this.#id).copy();
  }

  /** Adds a non-ephemeral znode. Skips /zookeeper/config, because the cluster keeps its own. */
  add(stored: StoredZnode): void {
    const { path, data, czxid, mzxid, pzxid, ctime, mtime, version, aversion } = stored;
    if (path === CONFIG_PATH) return;
    const aclId = this.#aclIdOf(stored.acls);
    const kind = kindOfOwner(stored);
    const childrenCreated = childrenCreatedOf(stored.cversion);
    records.writeZnodeRecord(
      this.#chunks.record,
      { path, data, czxid, mzxid, pzxid, ctime, mtime, version, aversion, kind, childrenCreated },
      aclId,
    );
    this.#chunks.commit();
    this.#znodes++;
  }

  /** Call after the last znode. */
  end(): void {
    records.writeEndRecord(this.#chunks.record, this.#znodes, 0);
    this.#chunks.commit();
    this.#chunks.flush();
  }

  /** Yields the commands that are full; after `end`, also the last one. */
  *pieces(): Generator<Uint8Array, void> {
    for (let chunk = this.#chunks.next(); chunk !== undefined; chunk = this.#chunks.next()) {
      const writer = stepOf(Step.piece, this.#id);
      writer.writeRaw(chunk);
      yield writer.view();
    }
  }

  /**
   * The last command. Its zxid will be at least `zxidMin`, which must exceed those of all znodes.
   */
  commit(zxidMin: number): Uint8Array {
    const writer = stepOf(Step.commit, this.#id);
    writer.writeLong(zxidMin);
    return writer.copy();
  }

  #aclIdOf(acls: readonly Acl[]): number {
    const known = this.#aclIds.get(acls);
    if (known !== undefined) return known;
    const id = this.#aclIds.size;
    this.#aclIds.set(acls, id);
    records.writeAclRecord(this.#chunks.record, { id, acls });
    this.#chunks.commit();
    return id;
  }
}

function stepOf(step: number, id: number): JuteWriter {
  const writer = new JuteWriter(32);
  writer.writeByte(CommandType.replacement);
  writer.writeByte(step);
  writer.writeLong(id);
  return writer;
}
