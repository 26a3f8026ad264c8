import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TlsOptions } from '@bellwether/client';
import { type Certified, CertificateAuthority, runLater } from '@bellwether/testbed';

/** The password of the PKCS12 and JKS stores; keytool wants six letters. */
export const STORE_PASSWORD = 'opensesame';

const DAY_MS = 86_400_000;
const EXPIRED = { from: new Date(Date.now() - 2 * DAY_MS), to: new Date(Date.now() - DAY_MS) };
const HOST = '127.0.0.1';

/** The certificates that a client can present. */
export type Shown = 'good' | 'expired' | 'foreign' | 'revoked' | 'leaving';

/** Files with keys and certificates of one authority, in a directory. PEM unless the name says otherwise. */
export class CertificateFiles {
  readonly ca: string;
  readonly revocationList: string;
  /** Key and certificate of the servers. */
  readonly server: string;
  /** The same for another host. */
  readonly wrongName: string;
  /** Key and certificate of clients. */
  readonly clients: Readonly<Record<Shown, string>>;
  readonly #directory: string;
  readonly #authority = new CertificateAuthority();
  readonly #leaving = this.#authority.issue(['leaving']);

  constructor(directory: string) {
    this.#directory = directory;
    const authority = this.#authority;
    const revoked = authority.issue(['app']);
    authority.revoke(revoked);
    this.ca = this.#write('ca', authority.certificate);
    this.revocationList = this.#write('revocation-list', authority.revocationList());
    this.server = this.#writePair('server', authority.issue([HOST, 'localhost']));
    this.wrongName = this.#writePair('wrong-name', authority.issue(['elsewhere.example']));
    this.clients = {
      good: this.#writePair('good', authority.issue(['app'])),
      expired: this.#writePair('expired', authority.issue(['app'], EXPIRED)),
      foreign: this.#writePair('foreign', new CertificateAuthority('another').issue(['app'])),
      revoked: this.#writePair('revoked', revoked),
      leaving: this.#writePair('leaving', this.#leaving),
    };
  }

  /** Revokes the certificate of the client `leaving`, and republishes the list. */
  revokeLeaving(): void {
    this.#authority.revoke(this.#leaving);
    writeFileSync(this.revocationList, this.#authority.revocationList());
  }

  /** A key store with the contents of a PEM file. */
  async pkcs12(pem: string): Promise<string> {
    const store = `${pem}.p12`;
    const what = ['-export', '-in', pem, '-inkey', pem, '-name', 'server', '-out', store];
    await runLater('openssl', ['pkcs12', ...what, '-passout', `pass:${STORE_PASSWORD}`]);
    return store;
  }

  /** A JKS key store with the contents of a PEM file, created by keytool. */
  async jks(pem: string): Promise<string> {
    const store = `${pem}.jks`;
    const from = ['-srckeystore', await this.pkcs12(pem), '-srcstorepass', STORE_PASSWORD];
    const to = ['-destkeystore', store, '-deststoretype', 'JKS', '-deststorepass', STORE_PASSWORD];
    await runLater('keytool', ['-importkeystore', '-noprompt', ...from, ...to]);
    return store;
  }

  /** The same with the CA's certificate, as trust store. */
  async trustJks(): Promise<string> {
    const store = `${this.ca}.jks`;
    const to = ['-keystore', store, '-storetype', 'JKS', '-storepass', STORE_PASSWORD];
    await runLater('keytool', ['-importcert', '-noprompt', '-file', this.ca, ...to]);
    return store;
  }

  /** For our own client. */
  ownOptions(shown?: Shown): TlsOptions {
    const pair = shown && readFileSync(this.clients[shown]);
    return { ca: readFileSync(this.ca), ...(pair && { key: pair, cert: pair }) };
  }

  /** Properties of Apache's client. */
  javaOptions(shown?: Shown): Readonly<Record<string, string>> {
    return {
      'zookeeper.client.secure': 'true',
      'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
      'zookeeper.ssl.trustStore.location': this.ca,
      ...(shown && { 'zookeeper.ssl.keyStore.location': this.clients[shown] }),
    };
  }

  kazooOptions(shown?: Shown): Readonly<Record<string, unknown>> {
    const pair = shown && { certfile: this.clients[shown], keyfile: this.clients[shown] };
    return { use_ssl: true, ca: this.ca, ...pair };
  }

  #writePair(name: string, { key, cert }: Certified): string {
    return this.#write(name, `${key}${cert}`);
  }

  #write(name: string, text: string): string {
    const file = join(this.#directory, `${name}.pem`);
    writeFileSync(file, text);
    return file;
  }
}
