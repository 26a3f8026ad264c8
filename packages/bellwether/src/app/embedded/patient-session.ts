import { type Client, isClientError } from '@bellwether/client';
import { type Lease, type LeasePeriod, retry } from '@bellwether/client/internal';
import { APPS_PATH, encodeName } from '../../objects/app-znodes.ts';
import type { EmbeddedServer } from './embedded-server.ts';

export interface PatientSessionParts {
  readonly appName: string;
  /** A session of this process. Those of the process before it have lower ids. */
  readonly firstSessionId: () => number;
  readonly server: () => EmbeddedServer;
  readonly connect: (lease: Lease) => Client;
}

/**
 * A replica's session for jobs. The voters grant it no lease, so a closed connection, which a
 * firewall can cause, does not end it. Only its timeout does, or proof that its process has ended.
 */
export class PatientSession implements Lease {
  readonly client: Client;
  readonly #parts: PatientSessionParts;
  #ended = new AbortController();
  #ends = 0;
  #doomedId: number | undefined;

  constructor(parts: PatientSessionParts) {
    this.#parts = parts;
    this.client = parts.connect(this).on('connected', () => {
      // Without the znode, a successor only has to wait for the timeout.
      retry(this.client, () => this.#occupyAddress()).catch(() => undefined);
    });
  }

  get period(): LeasePeriod {
    const { failed } = this;
    const isDoomed =
      this.#doomedId !== undefined && this.#doomedId === Number(this.client.sessionId);
    return { leftMs: () => (failed.aborted || isDoomed ? 0 : Infinity) };
  }

  get failed(): AbortSignal {
    return this.#ended.signal;
  }

  /**
   * For a cluster that may be replaced. New holds can begin after the next committed write.
   *
   * @param doomedId a session that is about to be closed, in which none may begin
   */
  endHolds(doomedId = this.#doomedId): void {
    this.#doomedId = doomedId;
    this.#ends += 1;
    if (this.failed.aborted) return;
    this.#ended.abort();
    // Only a closed client ends the retries with an error.
    this.#resume().catch(() => undefined);
  }

  async #resume(): Promise<void> {
    for (let ends = 0; ends !== this.#ends;) {
      ends = this.#ends;
      await retry(this.client, () => this.client.confirmSession());
    }
    this.#ended = new AbortController();
  }

  /** The process that had this one's address before has ended, so its jobs need not wait. */
  async #occupyAddress(): Promise<void> {
    const { appName, firstSessionId, server } = this.#parts;
    const folder = `${APPS_PATH}/${encodeName(appName)}/candidates/addresses`;
    const path = `${folder}/${encodeName(server().address)}`;
    const stat = await this.client.exists(path);
    if (stat === null) await this.client.ensurePath(folder);
    else {
      const owner = stat.ephemeralOwnerHigh * 2 ** 32 + (stat.ephemeralOwnerLow >>> 0);
      if (owner > 0 && owner < firstSessionId()) server().closeSession(owner);
    }
    await this.client.create(path, '', { kind: 'ephemeral' }).catch((error: unknown) => {
      if (!isClientError(error, 'nodeExists')) throw error;
    });
  }
}
