import type { ConnectionOptions } from 'node:tls';

/** The options passed to `node:tls` and to the client. */
export type ServerTlsOptions = Pick<
  ConnectionOptions,
  'ca' | 'cert' | 'key' | 'passphrase' | 'crl' | 'allowPartialTrustChain' | 'checkServerIdentity'
>;

/** TLS settings for connecting to servers. Wrapped so that the private key is never printed. */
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

export const isTlsOn = (environment: NodeJS.ProcessEnv): boolean =>
  !/^(|0|no|off|false)$/i.test(environment[TLS_VARIABLE] ?? '');
