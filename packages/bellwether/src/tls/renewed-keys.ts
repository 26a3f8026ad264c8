import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import type { DatedCertificate, KeyMaterial } from '@bellwether/basics';
import { KeyFileError } from './key-file-error.ts';
import type { StoreFile } from './key-store.ts';
import { type KeyFiles, type LoadedKeys, loadKeys } from './load-keys.ts';

const POLL_MS = 1_000;

export interface RenewedKeysOptions {
  readonly files: KeyFiles;
  /** Called with the new material after the files changed. An exception is passed to `onError`. */
  readonly onRenewed: (material: KeyMaterial) => void;
  /** Called once if the changed files are unusable. The old material stays in use. */
  readonly onError: (text: string) => void;
}

/**
 * Keys and certificates that are reloaded when their files change. Kubernetes swaps a parent
 * symlink without touching the files, so changes are detected by content, after a cheap check of
 * the metadata.
 *
 * Related files are not replaced atomically, so a change is applied only once it has been stable
 * for a second.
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

  /** Checks the files now, without waiting for them to settle. For SIGHUP and the admin command. */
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
    if (stamp === this.#stamp) return;
    const content = digestOf(this.#paths);
    const isSettled = content === this.#seen;
    this.#seen = content;
    if (this.#isClosed || (use === 'onceSettled' && !isSettled)) return;
    // Two changes within one tick of the file system's clock get the same timestamp.
    this.#stamp = isSettled ? stamp : '';
    if (content === this.#content) return;
    this.#content = content;
    this.#use();
  }

  #use(): void {
    const { files, onRenewed, onError } = this.#options;
    const before = this.#loaded;
    try {
      const loaded = loadKeys(files);
      refuseExpired(loaded, before);
      this.#loaded = loaded;
      if (!isDeepStrictEqual(before.material, loaded.material)) onRenewed(loaded.material);
    } catch (error) {
      this.#loaded = before;
      const reason = error instanceof Error ? error.message : String(error);
      onError(`${reason} (the previous files stay in use)`);
    }
  }
}

/** Replacing a valid certificate with an expired one is always a mistake. */
function refuseExpired(loaded: LoadedKeys, before: LoadedKeys): void {
  const own = loaded.certificates.find(({ use }) => use === 'own');
  const old = before.certificates.find(({ use }) => use === 'own');
  const nowMs = Date.now();
  if (own === undefined || own.endMs > nowMs || (old !== undefined && old.endMs <= nowMs)) return;
  const advice = 'replace it with a valid one';
  throw new KeyFileError(own.file, 'the new certificate has already expired', advice);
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
