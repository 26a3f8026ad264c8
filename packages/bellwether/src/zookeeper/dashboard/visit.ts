import type { IncomingMessage } from 'node:http';
import { Refusal } from '../../common/refusal.ts';
import { whyNoChanges } from '../../node/admin/access.ts';
import { wholeIn } from '../../node/dashboard/questions.ts';
import { isConfidential } from '../../node/http/origin-rule.ts';
import type { Replica } from '../../node/replica.ts';
import { callerOf, checkAccess, passwordsIn, type ZookeeperCaller } from '../admin/caller.ts';
import type { ServerConfig } from '../server-config.ts';
import type { User } from './inner-client.ts';

const READ_ONLY = 'this dashboard is read-only (dashboard.allowChanges)';

/** An application serves the dashboard, and has authorized the request by its own rules. */
export interface Embedding {
  readonly allowChanges: boolean;
}

/** One API request, with its caller and parameters. */
export class Visit {
  readonly request: IncomingMessage;
  readonly query: URLSearchParams;
  readonly settings: ServerConfig;
  readonly embedding: Embedding | undefined;

  constructor(
    request: IncomingMessage,
    query: URLSearchParams,
    settings: ServerConfig,
    embedding: Embedding | undefined,
  ) {
    this.embedding = embedding;
    this.request = request;
    this.query = query;
    this.settings = settings;
  }

  /** @throws Refusal for a password that is wrong, or has crossed a network in plaintext */
  get caller(): ZookeeperCaller {
    const { request, settings } = this;
    // Any password in the request is meant for the application.
    if (this.embedding !== undefined) {
      return {
        address: request.socket.remoteAddress ?? '',
        identities: [],
        hasWrongPassword: false,
      };
    }
    if (!isConfidential(request) && passwordsIn(request).length > 0) {
      const reason = 'a password is accepted only over HTTPS, or from this machine';
      throw new Refusal(403, `${reason}: see docs/operating/security.md`);
    }
    const caller = callerOf(request, settings);
    if (caller.hasWrongPassword) throw new Refusal(403, 'wrong user or password');
    return caller;
  }

  /**
   * The caller, as a user who reads or changes znodes.
   *
   * @throws Refusal if the client ports would reject this user
   */
  get person(): User {
    const { caller } = this;
    checkAccess(caller, this.settings);
    return caller;
  }

  /** Why znodes cannot be edited; undefined if they can. */
  get whyNoEdits(): string | undefined {
    if (this.embedding !== undefined) return this.embedding.allowChanges ? undefined : READ_ONLY;
    if (this.settings.admin?.edits === 'allowed') return undefined;
    return 'znodes are read-only: set admin.edits to change them here';
  }

  /** Why this caller may not close sessions or transfer leadership; undefined if it may. */
  whyNoChanges(replica: Replica): string | undefined {
    return this.embedding === undefined ? whyNoChanges(this.request, replica) : this.whyNoEdits;
  }

  text(name: string): string {
    return this.query.get(name) ?? '';
  }

  /** @throws Refusal unless it begins with a slash */
  get path(): string {
    const path = this.text('path');
    if (!path.startsWith('/')) throw new Refusal(400, 'path must begin with a slash');
    return path;
  }

  /** @throws Refusal unless the parameter is a whole number */
  whole(name: string, otherwise: number): number {
    return wholeIn(this.query, name, otherwise);
  }
}
