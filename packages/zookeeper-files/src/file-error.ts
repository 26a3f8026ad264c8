import { zxidText } from './zxid.ts';

/** The reason why a file could not be read completely. */
export type FileDamage =
  /** Not a ZooKeeper file, or one from before version 3.0. */
  | 'otherFormat'
  /** The file is truncated. */
  | 'cutOff'
  /** A checksum does not match, or the contents are invalid. */
  | 'damaged'
  /** Transactions are missing from the sequence. */
  | 'gap'
  /** The file is intact, but holds a value that cannot be represented. */
  | 'tooLarge';

/** A position in a file. */
export interface FilePlace {
  readonly file: string;
  /** In bytes. For a compressed file, within the uncompressed data. */
  readonly offset: number;
  /** The last transaction known to precede this position. */
  readonly zxid?: number | undefined;
}

/** Thrown for a ZooKeeper file that cannot be read completely. */
export class ZookeeperFileError extends Error {
  override readonly name = 'ZookeeperFileError';
  readonly damage: FileDamage;
  readonly place: FilePlace;

  constructor(damage: FileDamage, place: FilePlace, what: string) {
    const zxid = place.zxid === undefined ? '' : `, zxid ${zxidText(place.zxid)}`;
    super(`${place.file}: ${what} (offset ${place.offset}${zxid})`);
    this.damage = damage;
    this.place = place;
  }
}
