/** The state machine without its disk, for the simulator. */

export { BLOCK_BYTES } from './limits.ts';
export { checksumOfBlock } from './state/edit.ts';
export { blocksIn, type Entry, slotOf } from './state/entry.ts';
export { FolderState } from './state/folder-state.ts';
export { decode, type Edit, encode, inLists, type Operation } from './state/operations.ts';
export { Tree } from './state/tree.ts';
