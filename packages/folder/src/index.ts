/**
 * A program's folders as a durable state machine, for `bellwether run --data`.
 *
 * @packageDocumentation
 * @internal
 */

export { FolderError } from './errors.ts';
export type { Follower } from './follower/follower.ts';
export type { Program } from './follower/session.ts';
export { barAio } from './linux/files.ts';
export * from './linux/processes.ts';
export * from './linux/sockets.ts';
export { Descriptor, ofProcess } from './local/descriptors.ts';
export { ADOPT_MARKER, exclusionsOf } from './local/exclusions.ts';
export type { FolderPlace } from './local/local-folders.ts';
export type { Survey } from './local/survey.ts';
export type { Unsent } from './mirror/unsent.ts';
export type { Notice } from './notices.ts';
export { type FolderGroup, FolderReplica, type FolderStatus } from './replica.ts';
export { appliedIndexOf, FOLDER_GROUP, FolderMachine } from './state/machine.ts';
export {
  changesIn,
  type FolderChange,
  type FolderSummary,
  summarizeFolder,
} from './state/reading.ts';
export { saveFolder } from './state/save-folder.ts';
