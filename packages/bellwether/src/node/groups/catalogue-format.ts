/*
 * The catalogue of groups is stored in the default group's log and snapshots, outside the
 * protocol's state: no client can change it, and no restore replaces it.
 *
 * - entry: byte 128 | a CatalogueCommand as JSON
 * - snapshot: chunks of byte 128 | a piece of the catalogue as JSON, before the protocol's chunks
 *
 * The JSON carries the format's version, as in a ClusterHost: see the cluster package's
 * catalogue-version.ts. A cluster that never had a named group writes neither.
 */
import { type Catalogue, isClusterError } from '@bellwether/cluster/internal';

const MARK = 128;
const PIECE_BYTES = 64 * 1024;

/** Takes an entry's payload or a snapshot chunk. */
export const isOfCatalogue = (bytes: Uint8Array): boolean => bytes[0] === MARK;

export const marked = (json: Uint8Array): Uint8Array => Buffer.concat([Buffer.of(MARK), json]);
export const unmarked = (bytes: Uint8Array): Uint8Array => bytes.subarray(1);

/** Applies the payload of an entry. A rejected command changes nothing. */
export function applyMarked(catalogue: Catalogue, payload: Uint8Array): void {
  try {
    catalogue.apply(catalogue.codec.decode(unmarked(payload)));
  } catch (error) {
    if (!isClusterError(error, 'COMMAND_REJECTED')) throw error;
  }
}

/** Yields the catalogue as of this call, then the chunks of `tree`. */
export function withCatalogue(
  catalogue: Catalogue,
  tree: Iterator<Uint8Array>,
): Iterator<Uint8Array> {
  if (catalogue.newest === 0) return tree;
  const json = Buffer.concat([...catalogue.snapshot()]);
  let at = 0;
  return {
    next: () =>
      at < json.length ? { value: marked(json.subarray(at, (at += PIECE_BYTES))) } : tree.next(),
  };
}

/** Restores the catalogue from the unmarked chunks of a snapshot, if there are any. */
export function restoreCatalogue(catalogue: Catalogue, pieces: readonly Uint8Array[]): void {
  if (pieces.length === 0) return;
  const sink = catalogue.restore();
  sink.write(Buffer.concat(pieces));
  sink.end();
}
