/*
 * Replaces the database with the file that was staged in it. After a crash, either the staged state
 * or `<database>.imported` exists, and the next start repeats the rest.
 */
import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { flushDirectory, writeNewFile } from '@bellwether/cluster/internal';
import { removeDatabase } from '../files/journals.ts';
import { storeControl, type OpenState } from '../machine/open-state.ts';
import { openConnection } from '../sql/connection.ts';
import { Writer } from '../sql/writer.ts';
import { stagedChunks, type ImportState } from './staging.ts';

/** Writes the complete new database beside the old one, with the old one's index. */
export async function extractImport(state: OpenState, staged: ImportState): Promise<void> {
  const { path } = state.store.files;
  const unfinished = `${path}.importing`;
  await removeDatabase(unfinished);
  await writeNewFile(unfinished, stagedChunks(state.store.reading, staged));
  const connection = openConnection(unfinished);
  try {
    connection.exec('PRAGMA synchronous = EXTRA');
    const writer = new Writer(connection, {});
    const index = state.writer.appliedIndex;
    const control = { ...state.control, import: { ...staged, phase: 'done' as const } };
    const context = { index, term: 0, origin: staged.origin, timeMs: 0 };
    const outcome = writer.applyWith(context, () => storeControl(writer, control));
    if (!outcome.ok) throw outcome.error;
    writer.commit(index);
  } finally {
    connection.close();
  }
  await renameDurably(unfinished, `${path}.imported`);
}

/** Puts an extracted database, if there is one, in place of the closed one at `path`. */
export async function installImport(path: string): Promise<void> {
  if (!existsSync(`${path}.imported`)) return;
  await removeDatabase(path);
  // The old WAL must not return after a power cut.
  await flushDirectory(dirname(path));
  await renameDurably(`${path}.imported`, path);
}

async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await flushDirectory(dirname(to));
}
