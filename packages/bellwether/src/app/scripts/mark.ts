import { APPS_PATH, encodeName } from '../../objects/app-znodes.ts';

/**
 * The znode that shows that an application without a disk has had a script. Its holds have no
 * lease, so even a lone survivor must wait a whole session timeout before it restarts the cluster.
 * The mark stays, because a survivor may lack the latest sessions.
 */
export const scriptsMarkOf = (name: string): string => `${APPS_PATH}/${encodeName(name)}/scripts`;
