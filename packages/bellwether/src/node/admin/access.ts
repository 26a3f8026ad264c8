import type { IncomingMessage } from 'node:http';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import type { LogEvent } from '../../common/log/log-events.ts';
import { Refusal } from '../../common/refusal.ts';
import {
  checkIntended,
  type HostRule,
  isConfidential,
  isLocal,
  isLoopback,
} from '../http/origin-rule.ts';
import { isSuperUser } from '../protocol-service.ts';
import type { Replica } from '../replica.ts';

/**
 * The access rule of an admin command.
 *
 * - public: a report for any caller that reaches the port.
 * - private: a report that shows names from the data.
 * - reset: resets counters or sets a value; ZooKeeper allows GET for these.
 * - change: needs POST and the change header, from where `admin.changes` allows.
 * - snapshot, restore: need an operator, from where `admin.snapshot` or `admin.restore` allows.
 */
export type Access = 'public' | 'private' | 'reset' | 'change' | 'snapshot' | 'restore';

interface Rule {
  readonly methods: readonly string[];
  /** Default: any host, unless the server listens on loopback, which no proxy reaches. */
  readonly hosts?: HostRule;
  /** @throws Refusal */
  readonly check?: (request: IncomingMessage, replica: Replica, isIntended: boolean) => void;
  readonly isAudited?: true;
  /** The event under which failures are logged. */
  readonly failureEvent?: LogEvent;
}

const ANY_METHOD = ['GET', 'HEAD', 'POST'];

const backupRule = (operation: 'snapshot' | 'restore', method: string): Rule => ({
  methods: [method],
  hosts: 'any',
  check: (request, replica) => checkBackupAccess(operation, request, replica),
  isAudited: true,
  failureEvent: 'backupFailed',
});

export const ACCESS_RULES: Readonly<Record<Access, Rule>> = {
  public: { methods: ANY_METHOD },
  private: { methods: ANY_METHOD, hosts: 'known' },
  reset: { methods: ANY_METHOD, hosts: 'known', check: checkIntended, isAudited: true },
  change: { methods: ['POST'], hosts: 'any', check: checkMayChange, isAudited: true },
  snapshot: backupRule('snapshot', 'GET'),
  restore: backupRule('restore', 'POST'),
};

/**
 * A change must carry the change header: a browser sends such a header to another origin only
 * after a preflight, which foreign pages fail.
 *
 * @param isIntended the request proves its intent in another way
 * @throws Refusal
 */
function checkMayChange(request: IncomingMessage, replica: Replica, isIntended = false) {
  const hasIntent = isIntended || request.headers[CHANGE_HEADER] !== undefined;
  const reason =
    hasIntent || replica.settings.admin?.changes === 'nowhere'
      ? whyNoChanges(request, replica)
      : `the header ${CHANGE_HEADER} is missing`;
  if (reason !== undefined) throw new Refusal(403, reason);
}

/** The reason why `admin.changes` excludes this caller; undefined if it does not. */
export function whyNoChanges(request: IncomingMessage, replica: Replica): string | undefined {
  const changes = replica.settings.admin?.changes ?? 'local';
  if (changes === 'nowhere') return 'changes over HTTP are disabled (admin.changes)';
  if (changes === 'anywhere' || isLocalOrSuperUser(request, replica)) return undefined;
  return isLoopback(request.socket.remoteAddress ?? '')
    ? 'use localhost or an address as the host'
    : 'changes are accepted from this machine, or over TLS from the super user (admin.changes)';
}

/** Most clusters let any user be an operator, so the caller's location counts too. @throws Refusal */
export function checkBackupAccess(
  operation: 'snapshot' | 'restore',
  request: IncomingMessage,
  replica: Replica,
): void {
  const { admin } = replica.settings;
  const isChangeDisabled = operation === 'restore' && admin?.changes === 'nowhere';
  const from = admin?.[operation] ?? (isChangeDisabled ? 'nowhere' : 'local');
  const key = `admin.${operation}`;
  if (from === 'nowhere') throw new Refusal(503, `${operation} is disabled (${key})`);
  if (from === 'local' && !isLocalOrSuperUser(request, replica)) {
    const allowed = 'at localhost, or over TLS from the super user';
    throw new Refusal(403, `${operation} is accepted ${allowed} (${key})`);
  }
  replica.service.access.checkOperator(request);
}

/** The meaning of `local` in `admin.changes`, `admin.snapshot` and `admin.restore`. */
function isLocalOrSuperUser(request: IncomingMessage, { service }: Replica): boolean {
  if (isLocal(request)) return true;
  return isConfidential(request) && isSuperUser(service.access.callerOf(request));
}
