import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { type DatedCertificate, type KeyMaterial, WAS_REVOKED } from '@bellwether/basics';
import type { StoreFile } from './key-store.ts';
import { type KeyFiles, type LoadedKeys, loadKeys } from './load-keys.ts';

const POLL_MS = 1_000;
/** OpenSSL compares times in whole seconds. */
const DATE_MARGIN_MS = 1_000;

/** For each port that uses the files: why it could not work with them, or undefined. */
type Faults = readonly (string | undefined)[];

export interface RenewedKeysOptions {
  readonly files: KeyFiles;
  readonly faultsIn?: (keys: LoadedKeys) => Promise<Faults>;
  /** Called with the new material after the files changed. An exception is passed to `onError`. */
  readonly onRenewed: (material: KeyMaterial) => void;
  /** Called once if the changed files are unusable. */
  readonly onError: (text: string) => void;
}

/**
 * Keys and certificates that are reloaded when their files change. Kubernetes swaps a parent
 * symlink without touching the files, so changes are detected by content, after a cheap check of
 * the metadata.
 *
 * Related files are not replaced atomically, so a change is applied only once it has been stable
 * for a second. A change that would break a working port is held back until the files change again,
 * or a certificate becomes valid or expires.
 */
export class RenewedKeys {
  readonly #options: RenewedKeysOptions;
  readonly #paths: readonly string[];
  #loaded: LoadedKeys;
  /** The files' metadata when their content was `#content`; '' if unknown. */
  #stamp = '';
  /** Digest of the content that was last loaded or reported as an error. */
  #content: string;
  /** Digest at the last poll. */
  #seen: string;
  #fault: string | undefined;
  /** When files with a fault are judged again. */
  #retryMs = Infinity;
  #timer: NodeJS.Timeout | undefined;
  #work: Promise<void> = Promise.resolve();
  #isClosed = false;

  /** @throws KeyFileError when the files can't be used */
  constructor(options: RenewedKeysOptions) {
    this.#options = options;
    this.#paths = pathsOf(options.files);
    this.#content = digestOf(this.#paths);
    this.#seen = this.#content;
    this.#loaded = loadKeys(options.files);
    this.#pollLater();
  }

  get material(): KeyMaterial {
    return this.#loaded.material;
  }

  /** Certificates and revocation lists, with the time when each expires. */
  get certificates(): readonly DatedCertificate[] {
    return this.#loaded.certificates;
  }

  /** Why the changed files would not work after a restart, as `file: fault: remedy`. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Checks the files now, without waiting for them to settle. */
  async check(): Promise<void> {
    await this.#queue(() => this.#poll('atOnce'));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #pollLater(): void {
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => {
      void this.#queue(() => this.#poll('onceSettled')).then(() => this.#pollLater());
    }, POLL_MS).unref();
  }

  /** Runs one poll at a time, so that a slow disk cannot reorder them. */
  #queue(poll: () => Promise<void>): Promise<void> {
    this.#work = this.#work.then(poll);
    return this.#work;
  }

  async #poll(use: 'atOnce' | 'onceSettled'): Promise<void> {
    const stamp = await stampOf(this.#paths);
    const isDue = this.#fault !== undefined && Date.now() >= this.#retryMs;
    if (stamp === this.#stamp && !isDue) return;
    const content = digestOf(this.#paths);
    const isSettled = content === this.#seen;
    this.#seen = content;
    if (this.#isClosed || (use === 'onceSettled' && !isSettled)) return;
    // Two changes within one tick of the file system's clock get the same timestamp.
    this.#stamp = isSettled ? stamp : '';
    if (content === this.#content && !isDue) return;
    this.#content = content;
    await this.#reload();
  }

  async #reload(): Promise<void> {
    const before = this.#loaded;
    this.#retryMs = Infinity;
    try {
      this.#fault = await this.#useBest(loadKeys(this.#options.files));
    } catch (error) {
      this.#fault = error instanceof Error ? error.message : String(error);
    }
    if (this.#fault === undefined) return;
    const kept = this.#loaded === before ? ' (the previous files stay in use)' : '';
    this.#options.onError(`${this.#fault}${kept}`);
  }

  /** @returns the fault of `loaded` */
  async #useBest(loaded: LoadedKeys): Promise<string | undefined> {
    const { faultsIn = async (): Promise<Faults> => [] } = this.#options;
    const before = this.#loaded;
    this.#retryMs = nextDateMs([...loaded.certificates, ...before.certificates]);
    const faults = await faultsIn(loaded);
    const known = faults.some(Boolean) ? await faultsIn(before) : [];
    const newAmong = (all: Faults) => all.find((each, port) => each && !known[port]);
    const refusal = refusalOfExpired(loaded, before) ?? newAmong(faults);
    if (refusal === undefined) {
      this.#use(loaded);
      // A node that was started with a fault will start with it again.
      return faults.find((each, port) => each && (this.#fault || each !== known[port]));
    }
    // A bad certificate must not hold up a new CA, and nothing may hold up a revocation.
    const mixed = withTrustOf(loaded, before);
    if (isDeepStrictEqual(mixed.material, before.material)) return refusal;
    const harm = newAmong(await faultsIn(mixed));
    if (harm === undefined || harm.includes(WAS_REVOKED)) this.#use(mixed);
    return refusal;
  }

  #use(keys: LoadedKeys): void {
    if (this.#isClosed) return;
    if (!isDeepStrictEqual(this.#loaded.material, keys.material))
      this.#options.onRenewed(keys.material);
    this.#loaded = keys;
  }
}

/** The key and certificate of `own`, with the CAs and revocation lists of `trust`. */
function withTrustOf(trust: LoadedKeys, own: LoadedKeys): LoadedKeys {
  return {
    material: { ...own.material, ca: trust.material.ca, crl: trust.material.crl },
    certificates: [
      ...own.certificates.filter(({ use }) => use === 'own'),
      ...trust.certificates.filter(({ use }) => use !== 'own'),
    ],
  };
}

/** The next time at which one of them has become valid or has expired. */
function nextDateMs(certificates: readonly DatedCertificate[]): number {
  const dates = certificates.flatMap(({ startMs = 0, endMs }) => [startMs, endMs]);
  return Math.min(...dates.map((ms) => ms + DATE_MARGIN_MS).filter((ms) => ms > Date.now()));
}

/** Replacing a valid certificate with an expired one is always a mistake. */
function refusalOfExpired(loaded: LoadedKeys, before: LoadedKeys): string | undefined {
  const own = loaded.certificates.find(({ use }) => use === 'own');
  const old = before.certificates.find(({ use }) => use === 'own');
  const nowMs = Date.now();
  if (own === undefined || own.endMs > nowMs || (old !== undefined && old.endMs <= nowMs))
    return undefined;
  return `${own.file}: the new certificate has already expired: replace it with a valid one`;
}

function pathsOf(files: KeyFiles): readonly string[] {
  const { keyStore, certificates, trustStore, revocationLists = [] } = files;
  const inStore = (store: StoreFile | undefined) => [store?.path, store?.passwordPath];
  return [keyStore, certificates, trustStore]
    .flatMap(inStore)
    .concat(revocationLists)
    .filter((path) => path !== undefined);
}

/** The identity, size and timestamps of the files. */
async function stampOf(paths: readonly string[]): Promise<string> {
  const stamps = paths.map(async (path) => {
    const found = await stat(path, { bigint: true }).catch(() => undefined);
    return found && [found.dev, found.ino, found.size, found.mtimeNs, found.ctimeNs].join(' ');
  });
  return (await Promise.all(stamps)).join('\n');
}

function digestOf(paths: readonly string[]): string {
  const hash = createHash('sha256');
  for (const path of paths) {
    const bytes = contentOf(path);
    hash.update(`${bytes?.length ?? 'none'}\n`).update(bytes ?? '');
  }
  return hash.digest('hex');
}

function contentOf(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}
