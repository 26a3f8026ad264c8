import { ErrorCode, OpCode, SpecialXid, writeAuthRequest } from '@bellwether/protocol';
import { ClientError } from '../errors.ts';
import type { Output } from './output.ts';

/** A client's credentials, in a scheme such as `digest`. */
export interface AuthInfo {
  readonly scheme: string;
  /** For the `digest` scheme: `user:password`. */
  readonly auth: Uint8Array;
}

/** Fixed overhead of an auth request. */
const HEAD_BYTES = 20;

interface Identity {
  readonly info: AuthInfo;
  readonly accepted: Promise<void>;
  readonly settle: (refusal: Error | undefined) => void;
}

/** The client's credentials, which it sends again on each connection. */
export class Identities {
  readonly #bytesMax: number;
  readonly #known: Identity[];
  /** Credentials sent on this connection and awaiting a reply, in order. */
  #unanswered: Identity[] = [];

  /** @param bytesMax the maximum request size; a larger credential throws `tooLarge` */
  constructor(infos: readonly AuthInfo[], bytesMax: number) {
    this.#bytesMax = bytesMax;
    for (const info of infos) this.#assertFits(info);
    this.#known = infos.map(identityOf);
  }

  get all(): AuthInfo[] {
    return this.#known.map(({ info }) => info);
  }

  /** Resolves when all credentials have been accepted. */
  async accepted(): Promise<void> {
    for (const { accepted } of this.#known) await accepted;
  }

  /**
   * Adds a credential, and resolves when a server has accepted it.
   *
   * @param output the current connection, or undefined to wait for the next one
   */
  add(info: AuthInfo, output: Output | undefined): Promise<void> {
    this.#assertFits(info);
    const identity = identityOf(info);
    this.#known.push(identity);
    if (output !== undefined) this.#present(identity, output);
    return identity.accepted;
  }

  /** Sends all credentials on a new connection, before the watches and requests that need them. */
  presentAll(output: Output): void {
    this.#unanswered = [];
    for (const identity of this.#known) this.#present(identity, output);
  }

  /**
   * Handles the reply for the oldest unanswered credential. Returns an error if it was rejected.
   */
  onReply(error: number): ClientError | undefined {
    const details = { operation: 'addAuth', number: error };
    const refusal = error === ErrorCode.ok ? undefined : new ClientError('authFailed', details);
    this.#unanswered.shift()?.settle(refusal);
    return refusal;
  }

  /** Rejects all credentials that are still pending. */
  onClosed(reason: Error | undefined): void {
    const error = new ClientError('closed', { operation: 'addAuth', cause: reason });
    for (const identity of this.#known) identity.settle(error);
  }

  /** An oversized credential would be sent on every connection and break each one. */
  #assertFits({ scheme, auth }: AuthInfo): void {
    const bytes = auth.length + 3 * scheme.length + HEAD_BYTES;
    if (bytes <= this.#bytesMax) return;
    const why = `the credential needs ${bytes} bytes; the limit is ${this.#bytesMax}`;
    throw new ClientError('tooLarge', { operation: 'addAuth', why });
  }

  #present(identity: Identity, output: Output): void {
    this.#unanswered.push(identity);
    output.send(SpecialXid.auth, OpCode.auth, (writer) =>
      writeAuthRequest(writer, { type: 0, ...identity.info }),
    );
  }
}

function identityOf(info: AuthInfo): Identity {
  let settle: Identity['settle'];
  const accepted = new Promise<void>((resolve, reject) => {
    settle = (refusal) => (refusal === undefined ? resolve() : reject(refusal));
  });
  // Usually no caller awaits this promise.
  accepted.catch(() => undefined);
  return { info, accepted, settle: settle! };
}
