import type { IncomingMessage } from 'node:http';
import { ownsRoot } from '@bellwether/coordination';
import { Refusal } from '../../common/refusal.ts';
import { NOT_SERVING } from '../../node/admin/command.ts';
import type { AdminAccess } from '../../node/protocol-service.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import type { Backups } from '../backups/backups.ts';
import type { Inspection } from '../reports/inspection.ts';
import { callerOf, checkAccess } from './caller.ts';

/** ZooKeeper's forms. A browser sends none of them on its own, nor across origins unasked. */
const AUTHORIZATION = /^(?:(digest) +\S|(ip|x509)(?: |$))/i;

/** The admin server's callers are ZooKeeper's users, and their permissions are the tree's ACLs. */
export function adminAccess(
  inspection: Inspection,
  backups: Backups,
  audit: AuditLog | undefined,
): AdminAccess {
  return {
    callerOf: (request) => callerOf(request, inspection.settings),
    checkOperator: (request) => checkOperator(request, inspection),
    checkMayDestroy: (identities) => backups.checkMayDestroy(identities),
    audit,
  };
}

/**
 * ZooKeeper's rule, with its status codes: name a scheme, and have all five permissions on the
 * root. `Backups` checks the other ACLs.
 */
function checkOperator(request: IncomingMessage, inspection: Inspection): void {
  const { settings, coordinator, replica } = inspection;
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
  const { mode, leadership, isRestoring } = replica;
  // The mode comes from a periodic status, which lags when a group has just started to serve.
  const isServing = mode !== undefined || leadership.isServing;
  if (!isServing || mode === 'read-only' || isRestoring) throw new Refusal(503, NOT_SERVING);
  if (!ownsRoot(coordinator, identities)) {
    throw new Refusal(403, 'this needs a user with all five permissions on /, or the super user');
  }
}
