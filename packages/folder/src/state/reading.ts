/* Reads commands and stored states without a node. */
import { textOfBytes } from '../paths.ts';
import { decode } from './operations.ts';
import { readTable } from './table-file.ts';
import { Tree } from './tree.ts';

export interface FolderSummary {
  readonly folders: string[];
  readonly files: number;
  readonly bytes: number;
}

export interface FolderChange {
  /** With 'started', a replica has taken over, and `path` is its name. */
  readonly type: 'started' | 'changed' | 'removed';
  readonly path: string;
}

/** Each file of one command once. Directories appear only when they are removed. */
export function changesIn(command: Uint8Array): FolderChange[] {
  const changes = new Map<string, FolderChange['type']>();
  for (const operation of decode(command)) {
    if (operation.type === 'begin') changes.set(operation.replica, 'started');
    if (!('path' in operation) || (operation.type === 'put' && operation.kind === 'directory'))
      continue;
    changes.set(operation.path, operation.type === 'remove' ? 'removed' : 'changed');
  }
  return Array.from(changes, ([path, type]) => ({ type, path: textOfBytes(path) }));
}

/** As of the last checkpoint in a replica's state. */
export function summarizeFolder(directory: string): FolderSummary {
  const tree = new Tree();
  for (const [operations] of readTable(directory)) for (const it of operations) tree.replay(it);
  tree.replay({ type: 'begin', token: 0, replica: '' });
  return summaryOf(tree);
}

export const summaryOf = (tree: Tree): FolderSummary => ({
  folders: tree.childrenOf('').map(textOfBytes).sort(),
  files: tree.files,
  bytes: tree.bytes,
});
