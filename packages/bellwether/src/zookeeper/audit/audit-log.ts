import { userInfo } from 'node:os';
import { closeIn, type Coordinator, type Outcome } from '@bellwether/coordination';
import { ErrorCode, type Identity } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { plainAddress } from '../../common/addresses.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { AuditConfig, AuditEvents } from '../server-config.ts';
import { AuditFile } from './audit-file.ts';
import { type AuditRecord, jsonLine, textLine } from './audit-record.ts';
import { recordsOfRequest } from './request-records.ts';

/** The sender of a request. */
export interface AuditedClient {
  readonly clientSessionId: number | bigint;
  readonly remoteAddress: string;
  readonly identities: readonly Identity[];
}

/** The sender of an HTTP request. */
interface AuditedCaller {
  readonly address: string;
  readonly identities: readonly Identity[];
}

interface Within {
  readonly group: string;
  readonly file: AuditFile;
}

/**
 * ZooKeeper's audit log of changes and denied requests. Events that ZooKeeper lacks (logins,
 * sessions, admin commands) are written only if configured, because parsers rely on the known
 * operations.
 */
export class AuditLog {
  readonly #file: AuditFile;
  readonly #events: ReadonlySet<AuditEvents>;
  readonly #lineOf: (record: AuditRecord, time: Date) => string;
  /** ZooKeeper logs the operating system's user for events that no client caused. */
  readonly #ownUser = ownUser();
  /** Entries replayed before the start were audited when they were first applied. */
  #isStarted = false;

  readonly #nodeId: NodeId;
  readonly #group: string | undefined;
  /** The same log for a named group, whose lines end with its name. */
  readonly ofGroup: (group: string) => AuditLog;

  /** @throws the system's error when the file cannot be opened */
  constructor(config: AuditConfig, nodeId: NodeId, log: Logger, within?: Within) {
    this.#nodeId = nodeId;
    this.#group = within?.group;
    this.ofGroup = (group) => new AuditLog(config, nodeId, log, { group, file: this.#file });
    this.#file =
      within?.file ??
      new AuditFile(config, (message, error) => log.event('auditFailed', message, { error }));
    this.#events = new Set(config.events);
    this.#lineOf = config.format === 'json' ? jsonLine : textLine;
  }

  /** The server accepts clients, or has failed to start. */
  onStarted(result: 'success' | 'failure'): void {
    this.#isStarted = true;
    this.#write({ user: this.#ownUser, operation: 'serverStart', result });
  }

  /** A named group has begun to serve. */
  onServing(): void {
    this.#isStarted = true;
  }

  /** Writes the last line, and resolves when everything is written. */
  close(): Promise<void> {
    this.#write({ user: this.#ownUser, operation: 'serverStop', result: 'invoked' });
    return this.#file.close();
  }

  /** A write through this node was applied, or refused. */
  onRequest(client: AuditedClient, command: Uint8Array, opCode: number, outcome: Outcome): void {
    const records = recordsOfRequest(command, opCode, outcome);
    if (records.length === 0) return;
    const about = aboutClient(client);
    for (const record of records) this.#write({ ...about, ...record });
  }

  onReconfig(client: AuditedClient, verdict: ErrorCode): void {
    const result = verdict === ErrorCode.ok ? 'success' : 'failure';
    this.#write({ ...aboutClient(client), operation: 'reconfig', result });
  }

  /**
   * Called before a command that may close a session. As in ZooKeeper, every server logs the
   * deleted ephemerals, and only the session's owner logs the session.
   */
  beforeApply(command: Uint8Array, state: Pick<Coordinator, 'sessions' | 'ephemeralsOf'>): void {
    const close = this.#isStarted ? closeIn(command) : undefined;
    const ending = close && state.sessions.get(close.sessionId);
    if (close === undefined || ending === undefined) return;
    const session = ending.clientId ?? ending.id;
    if (this.#events.has('sessions') && ending.owner === this.#nodeId) {
      const operation = close.cause === 'expired' ? 'sessionExpired' : 'sessionClosed';
      this.#write({ session, operation, result: 'success' });
    }
    for (const znode of state.ephemeralsOf(ending.id).sort()) {
      const operation = 'ephemeralZNodeDeletionOnSessionCloseOrExpire';
      this.#write({ session, user: this.#ownUser, operation, znode, result: 'success' });
    }
  }

  onLoginFailed(client: AuditedClient): void {
    if (!this.#events.has('logins')) return;
    this.#write({ ...aboutClient(client), operation: 'authFailed', result: 'failure' });
  }

  /** A session was created on this node, or reconnected to it. */
  onSessionOpened(client: AuditedClient): void {
    if (!this.#events.has('sessions')) return;
    this.#write({ ...aboutClient(client), operation: 'sessionOpened', result: 'success' });
  }

  /** A caller asked the admin server for a change or a backup. */
  onAdminCommand(
    { address, identities }: AuditedCaller,
    command: string,
    result: 'success' | 'failure',
  ): void {
    if (!this.#events.has('admin')) return;
    const about = { user: usersOf(identities), ip: plainAddress(address) };
    this.#write({ ...about, operation: `adminCommand:${command}`, result });
  }

  #write(record: AuditRecord): void {
    this.#file.write(this.#lineOf({ ...record, group: this.#group }, new Date()));
  }
}

function aboutClient(client: AuditedClient): AuditRecordAbout {
  const { clientSessionId: session, remoteAddress, identities } = client;
  return { session, user: usersOf(identities), ip: plainAddress(remoteAddress) };
}

function usersOf(identities: readonly Identity[]): string {
  const users = identities.flatMap(({ scheme, id }) => {
    if (scheme === 'super') return [];
    // The rest is the hash of a password.
    return scheme === 'digest' ? [id.split(':', 1)[0]!] : [id];
  });
  return users.join(',');
}

type AuditRecordAbout = Pick<AuditRecord, 'session' | 'user' | 'ip'>;

function ownUser(): string {
  try {
    return userInfo().username;
  } catch {
    // A container's user id may have no name.
    return String(process.getuid?.() ?? '');
  }
}
