import type { Connection } from './connection.ts';
import { DigestMd5Exchange } from './digest-md5.ts';

/** The first byte of a Kerberos (GSS-API) token. */
const GSS_API_TAG = 0x60;

/** continues: `token` goes back to the client. */
export type SaslStep =
  | { readonly outcome: 'continues'; readonly token: Uint8Array }
  | { readonly outcome: 'failed'; readonly reason: string; readonly user?: string };

/** SASL authentication: DIGEST-MD5 for the configured users. */
export class SaslAuthentication {
  readonly #users: ReadonlyMap<string, string>;
  readonly #superUsers: readonly string[];
  readonly #exchanges = new WeakMap<Connection, DigestMd5Exchange>();

  /**
   * @param users passwords by name; without any, every attempt fails
   * @param superUsers the users that bypass ACLs
   */
  constructor(users: ReadonlyMap<string, string>, superUsers: readonly string[] = []) {
    this.#users = users;
    this.#superUsers = superUsers;
  }

  /** An empty token asks for a challenge, any other one answers it. */
  step(connection: Connection, token: Uint8Array | null): SaslStep {
    if (token?.[0] === GSS_API_TAG) return failed('Kerberos is not supported');
    if (this.#users.size === 0) return failed('no SASL users are configured');
    const exchange = this.#exchanges.get(connection);
    if (token === null || token.length === 0) {
      const begun = new DigestMd5Exchange(this.#users);
      this.#exchanges.set(connection, begun);
      return { outcome: 'continues', token: begun.challenge() };
    }
    if (exchange === undefined) return failed('no challenge was requested');
    const verdict = exchange.verify(token);
    if (verdict.outcome === 'failed') return verdict;
    const { user } = verdict;
    const isSuper = this.#superUsers.includes(user);
    if (isSuper) connection.credentials.add({ scheme: 'super', id: user });
    const isTaken = connection.credentials.add({ scheme: 'sasl', id: user });
    if (!isTaken) return failed('the connection has too many identities');
    return { outcome: 'continues', token: verdict.token };
  }
}

function failed(reason: string): SaslStep {
  return { outcome: 'failed', reason };
}
