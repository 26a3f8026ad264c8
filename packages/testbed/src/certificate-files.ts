import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CertificateAuthority } from './certificate-authority.ts';

export const OPERATOR_SUBJECT = 'CN=operator';

const VALID_MS = 90 * 86_400_000;

interface Authorities {
  readonly root: CertificateAuthority;
  readonly issuing: CertificateAuthority;
}

/** Signing takes several runs of `openssl`, so all clusters of a process share the certificates. */
let authorities: Authorities | undefined;
const signed = new Map<string, string>();

function authoritiesOfProcess(): Authorities {
  if (authorities !== undefined) return authorities;
  const root = new CertificateAuthority('test root CA');
  return (authorities = { root, issuing: new CertificateAuthority('test issuing CA', root) });
}

/** Returns a key, its certificate and the intermediate CA. Without hosts it is for a client. */
function issue(name: string, hosts: readonly string[]): string {
  const { issuing } = authoritiesOfProcess();
  const usage = hosts.length === 0 ? 'clientAuth' : 'serverAuth,clientAuth';
  // Valid for long enough to avoid expiry warnings.
  const to = new Date(Date.now() + VALID_MS);
  const { key, cert } = issuing.issue(hosts, {
    name,
    to,
    extensions: [`extendedKeyUsage = ${usage}`],
  });
  return `${key}${cert}${issuing.certificate}`;
}

/** The PEM files of a cluster, as a company's CA issues them: only the root is trusted. */
export class CertificateFiles {
  readonly #directory: string;
  readonly #provided = new Set<string>();

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true });
    this.#write(this.ca, authoritiesOfProcess().root.certificate);
  }

  get ca(): string {
    return join(this.#directory, 'ca.pem');
  }

  /** The file of the client with the subject `CN=name`. */
  client(name: 'app' | 'operator'): string {
    return this.#provide(`client-${name}.pem`, name, []);
  }

  /** The file of a node. The first of `hosts` is its subject too. */
  node(id: number, hosts: readonly [string, ...string[]]): string {
    return this.#provide(`node-${id}.pem`, hosts[0], hosts);
  }

  /** Replaces a node's file with one that has a new key, and returns the new content. */
  renew(id: number, hosts: readonly [string, ...string[]]): string {
    const content = issue(hosts[0], hosts);
    this.#write(this.node(id, hosts), content);
    return content;
  }

  #provide(fileName: string, name: string, hosts: readonly string[]): string {
    const file = join(this.#directory, fileName);
    if (this.#provided.has(file)) return file;
    const key = [name, ...hosts].join(' ');
    const content = signed.get(key) ?? issue(name, hosts);
    signed.set(key, content);
    this.#write(file, content);
    this.#provided.add(file);
    return file;
  }

  /** Writes atomically, readable by the nodes' user. */
  #write(file: string, content: string): void {
    writeFileSync(`${file}.new`, content, { mode: 0o644 });
    renameSync(`${file}.new`, file);
  }
}
