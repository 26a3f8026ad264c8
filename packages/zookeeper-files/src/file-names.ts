/** A file in a `version-2` directory, as identified by its name. */
export interface DataFile {
  readonly name: string;
  readonly kind: 'snapshot' | 'log';
  /** A snapshot includes everything up to this zxid; a log starts with it. */
  readonly zxid: number;
  readonly packing: 'plain' | 'gzip' | 'snappy';
}

const NAME = /^(snapshot|log)\.([\da-f]{1,16})(?:\.(gz|snappy))?$/i;

/** Returns undefined for any other name, including an unfinished `snapshot.<zxid>.tmp`. */
export function dataFileOf(name: string): DataFile | undefined {
  const [, kind, zxid, packed] = NAME.exec(name) ?? [];
  if (kind === undefined || zxid === undefined) return undefined;
  const packing = packed === undefined ? 'plain' : packed === 'gz' ? 'gzip' : 'snappy';
  const isLog = kind.toLowerCase() === 'log';
  if (isLog && packing !== 'plain') return undefined;
  return { name, kind: isLog ? 'log' : 'snapshot', zxid: Number.parseInt(zxid, 16), packing };
}
