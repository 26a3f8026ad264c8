import { pipeline as connect, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { ClusterError } from '../../shared/errors.ts';
import { ARCHIVE_MAGIC, decodeArchive, encodeArchive } from './archive.ts';
import { chunksOf, factsOf, type FileCalls, headOf, isRegular, OWN_CALLS } from './file-calls.ts';
import type { Image, Manifest, PartHead } from './image.ts';
import { REMOVED_GROUPS_TAG, tagOf } from './other-history.ts';
import { isStreamOn, writeOutput, type Written } from './output.ts';

/** The contents of a backup file. */
export interface ArchiveSummary {
  readonly manifest: Manifest;
  readonly parts: readonly PartSummary[];
}

export interface PartSummary extends PartHead {
  readonly group: string | null;
  /** The size of its state. */
  readonly bytes: number;
}

const TREE_MAGIC = 'ZKSN';
const GZIP_MAGIC = '\u001F\u008B';

/** True if a backup with this name is compressed. */
export const isPacked = (file: string): boolean => file.endsWith('.gz');

export interface SaveOptions {
  readonly signal?: AbortSignal;
  readonly dataDir?: string;
  readonly files?: FileCalls;
}

/**
 * Writes a backup. The file is read back and verified before it gets its final name, so a failure
 * leaves an earlier backup intact. Refuses to overwrite any other kind of file.
 *
 * @returns its size and contents
 * @throws ClusterError; system errors; errors of the image
 */
export async function saveArchive(
  image: Image,
  file: string,
  { signal, dataDir, files = OWN_CALLS }: SaveOptions = {},
): Promise<ArchiveSummary & Written & { readonly bytes: number }> {
  if (!(await isStreamOn(files, file))) await checkIsReplaceable(files, file, image.manifest);
  const parts: PartSummary[] = [];
  let bytes = 0;
  async function* counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      signal?.throwIfAborted();
      bytes += chunk.length;
      yield chunk;
    }
  }
  const verify = async (path: string): Promise<void> =>
    void (await summaryOf(await openArchive(path, files)));
  const readTag = async (path: string): Promise<string | undefined> =>
    tagAgainst(await readManifest(path, files), image.manifest);
  const write = (chunks: AsyncIterable<Uint8Array>): Promise<Written> =>
    writeOutput(file, counted(chunks), { readTag, verify, dataDir, files });
  const encoded = encodeArchive(measured(image, parts));
  const written = await (isPacked(file) ? pipeline(encoded, createGzip(), write) : write(encoded));
  return { manifest: image.manifest, parts, bytes, ...written };
}

/** The path for a running cluster's backup. One that lacks groups never replaces a complete one. */
export async function pathFor(
  { missing }: Manifest,
  file: string,
  files = OWN_CALLS,
): Promise<string> {
  if (missing === undefined || (await isStreamOn(files, file))) return file;
  return file.replace(/(\.gz)?$/, '.partial$1');
}

/** Reads only the beginning of a backup file. @throws as `openArchive` */
export async function readManifest(file: string, files = OWN_CALLS): Promise<Manifest> {
  const chunks = unpackedFile(file, files);
  try {
    return (await decodeArchive(file, chunks)).manifest;
  } finally {
    await chunks.return(undefined);
  }
}

/** The replaced file may have the last copy of a missing group, so those count as well. */
function ownTag({ history, missing }: Manifest): string | undefined {
  return missing ? tagOf([history, ...missing.map(({ name }) => name)].join()) : history;
}

/** Differs from the replacement's tag also if a saved group has since been removed or recreated. */
function tagAgainst(saved: Manifest, replacement: Manifest): string | undefined {
  const tag = ownTag(saved);
  if (tag !== ownTag(replacement)) return tag;
  const ids = new Map(replacement.groups.map(({ name, id }) => [name, id]));
  const gone = saved.groups.filter(({ name, id }) => ids.get(name) !== id);
  if (gone.length === 0) return tag;
  const isRecreated = gone.some(({ name }) => ids.has(name));
  return isRecreated ? tagOf(`${tag}/${gone.map(({ id }) => id).join()}`) : REMOVED_GROUPS_TAG;
}

/** Whether a regular file begins like a whole-cluster backup, packed or not. @throws as `openArchive` */
export async function isArchive(file: string, files = OWN_CALLS): Promise<boolean> {
  for await (const chunk of unpackedFile(file, files)) return startsArchive(chunk);
  return false;
}

export const startsArchive = (bytes: Uint8Array): boolean =>
  Buffer.from(bytes.subarray(0, ARCHIVE_MAGIC.length)).toString() === ARCHIVE_MAGIC;

/** Opens a backup file, compressed or not. @throws as `decodeArchive`; system errors */
export async function openArchive(file: string, files = OWN_CALLS): Promise<Image> {
  return await decodeArchive(file, unpackedFile(file, files));
}

/** Reads an image to its end, which verifies one that comes from a file. */
export async function summaryOf(image: Image): Promise<ArchiveSummary> {
  const parts: PartSummary[] = [];
  for await (const { chunks } of measured(image, parts).parts) {
    for await (const chunk of chunks) void chunk;
  }
  return { manifest: image.manifest, parts };
}

/** Wraps an image so that each part is added to `summaries` once it has been read. */
function measured({ manifest, parts }: Image, summaries: PartSummary[]): Image {
  async function* each(): Image['parts'] {
    for await (const { chunks, ...head } of parts) {
      let bytes = 0;
      const counted = async function* (): AsyncGenerator<Uint8Array> {
        for await (const chunk of chunks) {
          bytes += chunk.length;
          yield chunk;
        }
      };
      yield { ...head, chunks: counted() };
      summaries.push({ ...head, bytes });
    }
  }
  return { manifest, parts: each() };
}

/** The bytes of a regular file, without any gzip compression. */
export async function* unpackedFile(file: string, files = OWN_CALLS): AsyncGenerator<Uint8Array> {
  const isGzip = (await beginningOf(files, file)).startsWith(GZIP_MAGIC);
  const stream = chunksOf(files, file);
  try {
    // The iterator reports the errors of both streams.
    yield* isGzip
      ? connect(Readable.from(stream, { objectMode: false }), createGunzip(), () => undefined)
      : stream;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code?.startsWith('Z_') !== true) throw cause;
    const message = `${file} is damaged or cut off (gzip: ${(cause as Error).message})`;
    throw new ClusterError('BAD_BACKUP', message, { cause });
  }
}

async function checkIsReplaceable(
  files: FileCalls,
  file: string,
  { kind }: Manifest,
): Promise<void> {
  const facts = await factsOf(files, file);
  if (facts === undefined) return;
  if (isRegular(facts)) {
    const start = await beginningOf(files, file);
    // The application wrote that format until it had its first group.
    if (start.startsWith(TREE_MAGIC)) {
      if (kind === 'app') return;
      const message = `${file} exists, and is a backup in another format: name another file`;
      throw new ClusterError('BACKUP_FAILED', message);
    }
    if (/^\0*$/.test(start) || start.startsWith(isPacked(file) ? GZIP_MAGIC : ARCHIVE_MAGIC))
      return;
  }
  const message = `${file} exists and is not a whole-cluster backup: name another file`;
  throw new ClusterError('BACKUP_FAILED', message);
}

export async function isTreeBackup(file: string): Promise<boolean> {
  return (await beginningOf(OWN_CALLS, file)).startsWith(TREE_MAGIC);
}

async function beginningOf(files: FileCalls, file: string): Promise<string> {
  return (await headOf(files, file, ARCHIVE_MAGIC.length)).toString('latin1');
}
