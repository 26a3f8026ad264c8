import { generateKeyPairSync, type KeyObject, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { endMsOf } from '@bellwether/basics';
import { writeUserFile } from '@bellwether/storage';
import { describeFileError } from '../common/file-errors.ts';
import { canSign, issueCa, issueCertificate, type Issuer } from './issue-certificate.ts';
import { KeyFileError } from './key-file-error.ts';
import { readStore } from './key-store.ts';

const DAY_MS = 86_400_000;
/** Certificates are backdated to allow for clock skew. */
const EARLIER_MS = DAY_MS / 24;
/** Replacing a CA touches every node and client, so it lasts at least ten years. */
const CA_DAYS_MIN = 3_650;

const CERTIFICATE = 'ca.pem';
const KEY = 'ca-key.pem';

/** The subject of a certificate to be issued. */
export interface Subscriber {
  readonly kind: 'node' | 'client';
  /** Common name. */
  readonly name: string;
  readonly hosts: readonly string[];
}

/** An issued file, with the key and certificate of one subscriber. */
export interface IssuedFile extends Subscriber {
  readonly file: string;
  readonly endMs: number;
  /** It replaced an older file. */
  readonly isRenewed: boolean;
}

/**
 * A certificate authority in a directory: the public `ca.pem`, and the signing key `ca-key.pem`.
 */
export class Authority {
  readonly certificateFile: string;
  readonly keyFile: string;
  /** The CA was created by this call. */
  readonly isNew: boolean;
  readonly #directory: string;
  readonly #issuer: Issuer;
  readonly #nowMs: number;

  /**
   * Opens the CA in a directory, or creates one.
   *
   * @param days the validity of the certificates that it will issue
   * @throws KeyFileError
   */
  constructor(directory: string, days: number, nowMs: number) {
    this.#directory = directory;
    this.#nowMs = nowMs;
    this.certificateFile = join(directory, CERTIFICATE);
    this.keyFile = join(directory, KEY);
    this.isNew = !existsSync(this.certificateFile) && !existsSync(this.keyFile);
    this.#issuer = this.isNew ? this.#make(Math.max(days, CA_DAYS_MIN)) : this.#open();
  }

  get endMs(): number {
    return endMsOf(this.#issuer.certificate);
  }

  /** Writes a new key and its certificate into one PEM file, as ZooKeeper expects. */
  issue(subscriber: Subscriber, days: number): IssuedFile {
    const file = join(this.#directory, fileNameOf(subscriber));
    const isRenewed = existsSync(file);
    if (isRenewed) this.#checkOwn(file);
    const { publicKey, privateKey } = newKey();
    const endMs = Math.min(this.#nowMs + days * DAY_MS, this.endMs);
    const startMs = this.#nowMs - EARLIER_MS;
    const certificate = issueCertificate(
      { ...subscriber, publicKey, startMs, endMs },
      this.#issuer,
    );
    writeAtomically(file, `${pemOf(privateKey)}${certificate.toString()}`, 0o600);
    return { ...subscriber, file, endMs: endMsOf(certificate), isRenewed };
  }

  #make(days: number): Issuer {
    const { publicKey, privateKey } = newKey();
    const startMs = this.#nowMs - EARLIER_MS;
    const endMs = this.#nowMs + days * DAY_MS;
    // The random suffix keeps two CAs apart during a rotation. Nodes recognize the form of this
    // name: see isIssuedForNode.
    const name = `Bellwether CA ${randomBytes(4).toString('hex')}`;
    const request = { kind: 'ca', name, hosts: [], publicKey, startMs, endMs } as const;
    const certificate = issueCa(request, privateKey);
    makeDirectory(this.#directory);
    writeAtomically(this.keyFile, pemOf(privateKey), 0o600);
    writeAtomically(this.certificateFile, certificate.toString(), 0o644);
    return { certificate, key: privateKey };
  }

  #open(): Issuer {
    const [key] = readStore({ path: this.keyFile }).openKeys();
    const { certificates } = readStore({ path: this.certificateFile });
    const certificate = key && certificates.find((each) => each.checkPrivateKey(key));
    if (key === undefined || certificate === undefined) {
      const advice = `put the key of ${this.certificateFile} there, or choose an empty directory`;
      throw new KeyFileError(this.keyFile, 'it is not the key of the CA', advice);
    }
    if (!certificate.ca || !canSign(key)) {
      const advice = 'choose an empty directory to create a new CA';
      throw new KeyFileError(this.certificateFile, 'this CA cannot be used for signing', advice);
    }
    if (endMsOf(certificate) <= this.#nowMs) {
      const advice = 'choose an empty directory to create a new CA';
      throw new KeyFileError(this.certificateFile, 'the CA has expired', advice);
    }
    return { certificate, key };
  }

  /** Refuses to overwrite a key file that this CA did not issue. */
  #checkOwn(file: string): void {
    const { publicKey } = this.#issuer.certificate;
    if (readStore({ path: file }).certificates.some((each) => each.verify(publicKey))) return;
    const advice = 'move it away, or choose another directory';
    throw new KeyFileError(file, 'the file exists and was not issued by this CA', advice);
  }
}

const newKey = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });

const pemOf = (key: KeyObject): string => key.export({ format: 'pem', type: 'pkcs8' });

/** File names should not contain the colons of IPv6 addresses. */
const fileNameOf = ({ kind, name }: Subscriber): string =>
  `${kind}-${name.replaceAll(':', '-')}.pem`;

function makeDirectory(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true });
  } catch (error) {
    throw new KeyFileError(
      directory,
      `cannot be created (${describeFileError(error)})`,
      'choose another directory',
    );
  }
}

/** Writes atomically, since a running node may reload the file at any time. */
function writeAtomically(file: string, text: string, mode: number): void {
  try {
    writeUserFile(file, text, mode);
  } catch (error) {
    const what = `cannot be written (${describeFileError(error)})`;
    throw new KeyFileError(file, what, 'choose a writable directory');
  }
}
