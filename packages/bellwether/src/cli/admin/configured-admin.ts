import type { NodeConfig } from '../../node/node-config.ts';
import { ownTls } from '../../node/own-address.ts';
import { reportedEndpoint } from '../../remote/admin/admin-endpoint.ts';
import { askAdmin, fieldsOf } from '../../remote/admin/ask-admin.ts';
import type { Server } from '../../remote/ask-word.ts';
import type { AdminOptions } from './admin-options.ts';

/**
 * Asks the admin server that a node's configuration names, which no whitelist restricts.
 *
 * @throws NoAnswer; Error if there is no such server or report
 */
export async function askConfiguredAdmin(
  { admin, security }: NodeConfig,
  { server: [node], adminTls }: Pick<AdminOptions, 'server' | 'adminTls'>,
  ...[command, timeoutMs]: Parameters<NonNullable<Server['askPrivately']>>
): Promise<string> {
  if (admin === undefined || node === undefined) throw new Error('there is no admin server');
  const tls = adminTls ?? (security?.admin && ownTls(security.admin.files, node.host));
  const address = { host: admin.address, port: admin.port, path: admin.commandPath };
  const endpoint = await reportedEndpoint(address, node, tls ? { adminTls: tls } : {});
  if (endpoint === undefined) throw new Error('the admin server is on another machine');
  const request = { method: 'GET', command, timeoutMs, content: 'public' } as const;
  const fields = await fieldsOf(await askAdmin(endpoint, request));
  if (!Array.isArray(fields['peers'])) throw new Error(`the admin server has no ${command}`);
  return JSON.stringify(fields);
}
