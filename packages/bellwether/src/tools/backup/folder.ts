import type * as Folder from '@bellwether/folder';

/** Loads the code of replicated folders, which most commands do not need. */
export const loadFolder = (): Promise<typeof Folder> => import('@bellwether/folder');
