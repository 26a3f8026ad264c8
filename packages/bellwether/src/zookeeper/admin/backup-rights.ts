import type { IncomingMessage } from 'node:http';
import { ownsRoot } from '@bellwether/coordination';
import { Refusal } from '../../common/refusal.ts';
import { isLocalOrSuperUser } from '../../node/admin/transfer-command.ts';
import type { Inspection } from '../reports/inspection.ts';
import type { ServerConfig } from '../server-config.ts';
import { type BackupCommandName, NOT_SERVING } from './admin-commands.ts';
import { callerOf, checkAccess } from './caller.ts';

/** ZooKeeper's forms. No browser sends one by itself, and no page can send one to another host unasked. */
const AUTHORIZATION = /^(?:(digest) +\S|(ip|x509)(?: |$))/i;

/**
 * ZooKeeper's rule, with its codes: name a scheme, and have all five permissions on the root. Most
 * roots are open, so it also matters where the caller is. `Backups` checks the other ACLs.
 *
 * @throws Refusal
 */
export function checkMayUse(
  command: BackupCommandName,
  request: IncomingMessage,
  { settings, coordinator, mode, isRestoring }: Inspection,
): void {
  checkOrigin(command, request, settings);
  const [, digest, other] = AUTHORIZATION.exec(request.headers.authorization ?? '') ?? [];
  const named = (digest ?? other)?.toLowerCase();
  if (named === undefined) {
    throw new Refusal(401, 'send the header Authorization: "digest user:password", "ip" or "x509"');
  }
  const caller = callerOf(request, settings);
  const { identities } = caller;
  if (named === 'x509' && !identities.some(({ scheme }) => scheme === named)) {
    throw new Refusal(401, 'x509 needs HTTPS and a certificate');
  }
  checkAccess(caller, settings);
  if (mode === undefined || mode === 'read-only' || isRestoring)
    throw new Refusal(503, NOT_SERVING);
  if (!ownsRoot(coordinator, identities)) {
    throw new Refusal(403, 'this needs a user with all five permissions on /, or the super user');
  }
}

function checkOrigin(
  command: BackupCommandName,
  request: IncomingMessage,
  settings: ServerConfig,
): void {
  const { admin } = settings;
  const isChangeOff = command === 'restore' && admin?.changes === 'nowhere';
  const from = admin?.[command] ?? (isChangeOff ? 'nowhere' : 'local');
  if (from === 'nowhere') throw new Refusal(503, `${command} is switched off (admin.${command})`);
  if (from === 'anywhere' || isLocalOrSuperUser(request, settings)) return;
  throw new Refusal(
    403,
    `${command} is accepted at localhost, or over TLS from the super user (admin.${command})`,
  );
}
