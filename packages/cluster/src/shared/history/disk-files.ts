/**
 * # The files `disk` and `peer-disks`
 *
 * Both are checked JSON with `version: 1`. `disk` has the fields of `DiskRecord`. `peer-disks` has
 * the id of the `history`, and `marks`: pairs of a node id and its `DiskMark`. Releases without
 * them ignore them, and a missing or damaged file counts as none.
 */
import type { NodeId } from '@bellwether/raft';
import { DISK_FILE, PEER_DISKS_FILE } from '@bellwether/storage';
import { checkedJson, readCheckedJson, replaceSmallFile } from '@bellwether/storage';
import { SMALL_FILE_BYTES_MAX, type File, type FileSystem } from '@bellwether/storage';
import { isCount, isRecord } from '../membership/json.ts';
import { diskMarkIn, diskRecordIn, type DiskMark, type DiskRecord } from './disk-marks.ts';

const VERSION = 1;

export interface PeerMarks {
  readonly history: string | undefined;
  /** The most important first, because the file has a size limit. */
  readonly marks: readonly (readonly [NodeId, DiskMark])[];
}

/** A failed write stops no node: the log reports what is wrong with the disk. */
export class DiskFiles {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
  }

  readOwn(): DiskRecord | undefined {
    return diskRecordIn(this.#read(DISK_FILE));
  }

  /** Blocks. Returns true if the record is durable. */
  writeOwn(record: DiskRecord): boolean {
    const text = checkedJson({ version: VERSION, ...record });
    return succeeds(() => replaceSmallFile(this.#fileSystem, this.#directory, DISK_FILE, text));
  }

  /** Creates the file, whose name the next `writeOwn` makes durable. */
  preparePeers(): void {
    succeeds(() => this.#openPeers().close());
  }

  readPeers(): PeerMarks {
    const { history, marks } = this.#read(PEER_DISKS_FILE) ?? {};
    if (typeof history !== 'string' || !Array.isArray(marks)) {
      return { history: undefined, marks: [] };
    }
    const valid = marks.flatMap((pair: unknown) => {
      const [node, value]: unknown[] = Array.isArray(pair) ? pair : [];
      const mark = diskMarkIn(value);
      return isCount(node) && mark !== undefined ? [[node, mark] as const] : [];
    });
    return { history, marks: valid };
  }

  /** Overwrites the file in place, which does not block a serving node, and rarely needs space. */
  writePeers({ history, marks }: PeerMarks, onDone: (isDurable: boolean) => void): void {
    const bytes = Buffer.from(checkedJson({ version: VERSION, history, marks }));
    if (bytes.length > SMALL_FILE_BYTES_MAX) {
      return this.writePeers({ history, marks: marks.slice(0, marks.length >> 1) }, onDone);
    }
    let file: File | undefined;
    const finish = (isDurable: boolean): void => {
      succeeds(() => file?.close());
      onDone(isDurable);
    };
    const write = (): void =>
      (file = this.#openPeers()).writeThrough(bytes, 0, (error) => finish(error === undefined));
    if (!succeeds(write)) finish(false);
  }

  #openPeers(): File {
    const path = `${this.#directory}/${PEER_DISKS_FILE}`;
    const exists = this.#fileSystem.identify(path) !== undefined;
    return this.#fileSystem.open(path, exists ? 'readWrite' : 'create');
  }

  #read(name: string): Record<string, unknown> | undefined {
    const value = readCheckedJson(this.#fileSystem, this.#directory, name);
    return isRecord(value) && value['version'] === VERSION ? value : undefined;
  }
}

function succeeds(write: () => void): boolean {
  try {
    write();
    return true;
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    return false;
  }
}
