import type { ConnectionOptions } from 'node:tls';

/** What `node:tls` and the client need for it. */
export type ServerTlsOptions = Pick<
  ConnectionOptions,
  'ca' | 'cert' | 'key' | 'passphrase' | 'crl' | 'allowPartialTrustChain' | 'checkServerIdentity'
>;

/** How servers are spoken to by TLS. It has a key, which no output shows. */
export class ServerTls {
  readonly #options: ServerTlsOptions;

  constructor(options: ServerTlsOptions) {
    this.#options = options;
  }

  get options(): ServerTlsOptions {
    return this.#options;
  }
}

/** Set to 1, it acts like --tls. */
export const TLS_VARIABLE = 'BELLWETHER_TLS';
/** There is no flag for the passphrase, because arguments are visible in the process list. */
export const PASSPHRASE_VARIABLE = 'BELLWETHER_TLS_PASSPHRASE';
