import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './commands.ts';
import { isInstalled } from './requirements.ts';

/** Returns the reason why a CertificateAuthority cannot be used here, or undefined. */
export function whyNoCertificates(): string | undefined {
  if (isInstalled('openssl')) return undefined;
  return 'openssl is not installed (Debian: apt-get install openssl)';
}

/** A private key and the certificate for it, in PEM. */
export interface Certified {
  readonly key: string;
  readonly cert: string;
}

/** Optional properties of a certificate. */
export interface CertificateTerms {
  /** Default: yesterday. */
  readonly from?: Date;
  /** Default: in a month. */
  readonly to?: Date;
  /** Restricts the extended key usage. */
  readonly onlyFor?: 'serverAuth' | 'clientAuth';
  /** The common name. Default: the first host. */
  readonly name?: string;
  /** The private key, for a renewal that keeps it. Default: a new one. */
  readonly key?: string;
  /** Lines of OpenSSL's `x509v3_config`, such as `extendedKeyUsage = serverAuth,clientAuth`. */
  readonly extensions?: readonly string[];
}

const DAY_MS = 86_400_000;
const CA_DAYS = 3_650;
const CA_EXTENSIONS = 'basicConstraints = critical,CA:true\nkeyUsage = keyCertSign,cRLSign';

const settingsIn = (directory: string): string => `
[ca]
default_ca = this
[this]
database = ${directory}/index.txt
new_certs_dir = ${directory}
serial = ${directory}/serial
crlnumber = ${directory}/crlnumber
certificate = ${directory}/ca.pem
private_key = ${directory}/ca.key
default_md = sha256
default_crl_days = 30
unique_subject = no
policy = names
[names]
commonName = supplied
`;

/** Returns the path of a temporary file for `openssl`. */
type PathOf = (name: string) => string;

/**
 * Signs test certificates with the `openssl` command. Keys are P-256, which are fast to generate.
 */
export class CertificateAuthority {
  /** OpenSSL's database of issued and revoked certificates. */
  readonly #records = new Map([
    ['index.txt', ''],
    ['serial', '01'],
    ['crlnumber', '01'],
  ]);
  readonly #key = newKey();
  readonly #name: string;
  /** The CA's own certificate. */
  readonly certificate: string;

  /** @param parent the issuer of an intermediate CA; omit it for a root */
  constructor(name = 'test CA', parent?: CertificateAuthority, terms: CertificateTerms = {}) {
    this.#name = name;
    const what = ['-subj', `/CN=${name}`, '-days', String(CA_DAYS)];
    const args = (path: PathOf): string[] => ['-x509', '-new', '-key', path('ca.key'), ...what];
    this.certificate =
      parent?.certify(this, terms) ??
      openssl({ 'ca.key': this.#key }, (path) => ['req', ...args(path)]);
  }

  /** Signs a certificate for the name and key of another CA: to cross-sign it, or to renew it. */
  certify(other: CertificateAuthority, terms: CertificateTerms = {}): string {
    const to = new Date(Date.now() + CA_DAYS * DAY_MS);
    return this.#certify(other.#key, other.#name, CA_EXTENSIONS, { to, ...terms });
  }

  /**
   * Generates a key and signs a certificate for it.
   *
   * @param hosts names and IP addresses for which it is valid; the first is also its subject
   */
  issue(hosts: readonly string[], terms: CertificateTerms = {}): Certified {
    const { name = hosts[0] ?? '', key = newKey() } = terms;
    return { key, cert: this.#certify(key, name, extensionsFor(hosts, terms), terms) };
  }

  /** Adds the certificate to future revocation lists. */
  revoke({ cert }: Certified): void {
    this.#sign({ cert }, (path) => ['-revoke', path('cert')]);
  }

  /** Returns the current revocation list, valid for a month by default. */
  revocationList({ from, to }: Pick<CertificateTerms, 'from' | 'to'> = {}): string {
    const start = from === undefined ? [] : ['-crl_lastupdate', asn1Time(from)];
    const end = to === undefined ? [] : ['-crl_nextupdate', asn1Time(to)];
    return this.#sign({}, () => ['-gencrl', ...start, ...end]);
  }

  #certify(key: string, name: string, extensions: string, terms: CertificateTerms): string {
    const { from = new Date(Date.now() - DAY_MS), to = new Date(Date.now() + 30 * DAY_MS) } = terms;
    const subject = ['-subj', `/CN=${name}`];
    const request = openssl({ key }, (path) => ['req', '-new', '-key', path('key'), ...subject]);
    const all = [extensions, ...(terms.extensions ?? [])].join('\n');
    return this.#sign({ request, extensions: all }, (path) => [
      '-batch',
      '-notext',
      '-in',
      path('request'),
      '-extfile',
      path('extensions'),
      '-startdate',
      asn1Time(from),
      '-enddate',
      asn1Time(to),
    ]);
  }

  #sign(files: Files, args: (path: PathOf) => readonly string[]): string {
    const own = { 'ca.key': this.#key, 'ca.pem': this.certificate };
    const all = { ...files, ...own, ...Object.fromEntries(this.#records) };
    return openssl(
      all,
      (path) => ['ca', '-config', path('settings'), ...args(path)],
      (path) => {
        for (const name of this.#records.keys()) {
          this.#records.set(name, readFileSync(path(name), 'utf8'));
        }
      },
    );
  }
}

type Files = Readonly<Record<string, string>>;

/** Runs `openssl` on temporary files and removes them at once, since a test may end at any time. */
function openssl(
  files: Files,
  args: (path: PathOf) => readonly string[],
  onDone: (path: PathOf) => void = () => undefined,
): string {
  const directory = mkdtempSync(join(tmpdir(), 'certificates-'));
  const path = (name: string): string => join(directory, name);
  try {
    const all = { ...files, settings: settingsIn(directory) };
    for (const [name, text] of Object.entries(all)) writeFileSync(path(name), text);
    const output = run('openssl', args(path));
    onDone(path);
    return output;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function newKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ type: 'pkcs8', format: 'pem' });
}

function extensionsFor(hosts: readonly string[], { onlyFor }: CertificateTerms): string {
  const names = hosts.map((host) => `${isIP(host) === 0 ? 'DNS' : 'IP'}:${host}`);
  const use = onlyFor === undefined ? [] : [`extendedKeyUsage = ${onlyFor}`];
  const alternatives = names.length === 0 ? [] : [`subjectAltName = ${names.join(',')}`];
  return ['basicConstraints = CA:false', ...alternatives, ...use].join('\n');
}

/** `20261218175012Z` */
const asn1Time = (date: Date): string => `${date.toISOString().replace(/\D/g, '').slice(0, 14)}Z`;
