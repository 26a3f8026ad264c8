/* A process that ends without a clean close says why, in `candidates/exits/REPLICA_ID`. */
import { type Client, isClientError } from '@bellwether/client';
import { decodeRecord, encodeName } from '../app-znodes.ts';
import type { Cause } from './decision.ts';

/** Older notes are deleted. Without its note, a death counts as unexplained. */
const NOTES_KEPT = 100;

export interface ExitNote {
  readonly format: 1;
  /** Such as "exit code 1". */
  readonly what: string;
  readonly isStop: boolean;
  /** The path of the work in whose context the process has failed. */
  readonly culprit?: string | undefined;
  /** When the newest process that it knew had joined. */
  readonly lastJoinMs: number;
}

/** `atMs` is by the cluster's clock, like the times of joins. */
export type StoredNote = ExitNote & { readonly atMs: number };

const folderOf = (root: string): string => `${root}/candidates/exits`;

export const notePath = (root: string, replicaId: string): string =>
  `${folderOf(root)}/${encodeName(replicaId)}`;

export async function readNote(client: Client, path: string): Promise<StoredNote | undefined> {
  try {
    const { data, stat } = await client.getData(path);
    const note = decodeRecord<ExitNote>(data);
    return note?.format === 1 ? { ...(note as ExitNote), atMs: stat.ctime } : undefined;
  } catch (error) {
    if (isClientError(error, 'noNode', 'noAuth')) return undefined;
    throw error;
  }
}

export function causeFor(workPath: string, note: ExitNote | undefined): Cause {
  if (note === undefined) return 'unknown';
  if (note.culprit === workPath) return 'own';
  return note.isStop || note.culprit !== undefined ? 'other' : 'outside';
}

export function evidenceOf(
  replicaName: string,
  cause: Cause,
  note: ExitNote | undefined,
  isBlamed: boolean,
): string {
  const replica = `its replica "${replicaName}"`;
  if (note?.isStop === true) return `${replica} was stopped`;
  if (cause === 'own') return `it ended ${replica} with ${note!.what}`;
  const end = note === undefined ? 'died, was blocked or was cut off' : `ended with ${note.what}`;
  return `${replica} ${end}${isBlamed ? ', and the one before it was lost too' : ''}`;
}

/** Creates the folder, and deletes the oldest notes in it. */
export async function prepareNotes(client: Client, root: string): Promise<void> {
  const folder = folderOf(root);
  await client.ensurePath(folder);
  const { children } = await client.getChildren(folder);
  if (children.length <= 2 * NOTES_KEPT) return;
  const dated = async (path: string) => ({ path, zxid: (await client.exists(path))?.czxid ?? 0 });
  const notes = await Promise.all(children.map((name) => dated(`${folder}/${name}`)));
  const oldest = notes.sort((a, b) => b.zxid - a.zxid).slice(NOTES_KEPT);
  await Promise.allSettled(oldest.map(({ path }) => client.delete(path)));
}
