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
/** A clock elsewhere may be behind. */
const EARLIER_MS = DAY_MS / 24;
/** A CA is replaced at many places, so it lasts at least ten years. */
const CA_DAYS_MIN = 3_650;

const CERTIFICATE = 'ca.pem';
const KEY = 'ca-key.pem';

/** What a certificate is wanted for. */
export interface Subscriber {
  readonly kind: 'node' | 'client';
  /** Common name. */
  readonly name: string;
  readonly hosts: readonly string[];
}

/** A file that was written, with the key and the certificate of one subscriber. */
export interface IssuedFile extends Subscriber {
  readonly file: string;
  readonly endMs: number;
  /** Whether there was an older one. */
  readonly isRenewed: boolean;
}

/** A certificate authority in a directory: `ca.pem` for everybody, and `ca-key.pem`, which signs. */
export class Authority {
  readonly certificateFile: string;
  readonly keyFile: string;
  /** Whether it was made now. */
  readonly isNew: boolean;
  readonly #directory: string;
  readonly #issuer: Issuer;
  readonly #nowMs: number;

  /**
   * Opens the CA of a directory, or makes one where there is none.
   *
   * @param days how long its certificates are to last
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

  /** Makes a key and a certificate, both in one file, as ZooKeeper wants PEM. */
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
    writeWhole(file, `${pemOf(privateKey)}${certificate.toString()}`, 0o600);
    return { ...subscriber, file, endMs: endMsOf(certificate), isRenewed };
  }

  #make(days: number): Issuer {
    const { publicKey, privateKey } = newKey();
    const startMs = this.#nowMs - EARLIER_MS;
    const endMs = this.#nowMs + days * DAY_MS;
    // Two of one name would be mistaken for each other while one replaces the other. Nodes
    // recognise the form of this name: see isIssuedForNode.
    const name = `Bellwether CA ${randomBytes(4).toString('hex')}`;
    const wish = { kind: 'ca', name, hosts: [], publicKey, startMs, endMs } as const;
    const certificate = issueCa(wish, privateKey);
    makeDirectory(this.#directory);
    writeWhole(this.keyFile, pemOf(privateKey), 0o600);
    writeWhole(this.certificateFile, certificate.toString(), 0o644);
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
      const advice = 'choose an empty directory, and a new CA is made';
      throw new KeyFileError(this.certificateFile, 'it cannot sign certificates here', advice);
    }
    if (endMsOf(certificate) <= this.#nowMs) {
      const advice = 'choose an empty directory, and a new CA is made';
      throw new KeyFileError(this.certificateFile, 'the CA has expired', advice);
    }
    return { certificate, key };
  }

  /** Nobody's key is lost because it has the name of one of ours. */
  #checkOwn(file: string): void {
    const { publicKey } = this.#issuer.certificate;
    if (readStore({ path: file }).certificates.some((each) => each.verify(publicKey))) return;
    const advice = 'move it away, or choose another directory';
    throw new KeyFileError(file, 'there is a file that this CA has not made', advice);
  }
}

const newKey = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });

const pemOf = (key: KeyObject): string => key.export({ format: 'pem', type: 'pkcs8' }).toString();

/** The colons of IPv6 addresses are no good in names of files. */
const fileNameOf = ({ kind, name }: Subscriber): string =>
  `${kind}-${name.replaceAll(':', '-')}.pem`;

function makeDirectory(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true });
  } catch (error) {
    throw new KeyFileError(
      directory,
      `it can't be made (${describeFileError(error)})`,
      'choose another',
    );
  }
}

/** A node that reads it meanwhile finds the old file or the new one. */
function writeWhole(file: string, text: string, mode: number): void {
  try {
    writeUserFile(file, text, mode);
  } catch (error) {
    const what = `it can't be written (${describeFileError(error)})`;
    throw new KeyFileError(file, what, 'choose a directory where this user may write');
  }
}
