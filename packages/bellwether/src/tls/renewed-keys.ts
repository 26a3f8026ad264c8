import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import type { DatedCertificate, KeyMaterial } from '@bellwether/basics';
import { KeyFileError } from './key-file-error.ts';
import type { StoreFile } from './key-store.ts';
import { type KeyFiles, type LoadedKeys, loadKeys } from './load-keys.ts';

const LOOK_EVERY_MS = 1_000;

export interface RenewedKeysOptions {
  readonly files: KeyFiles;
  /** The files have changed: this is in use from now on. When it throws, that is trouble. */
  readonly onRenewed: (material: KeyMaterial) => void;
  /** They have changed and can't be used, told once in one sentence; the old material stays. */
  readonly onTrouble: (text: string) => void;
}

/**
 * The keys and certificates of a set of files, which may be replaced at any time. Kubernetes changes a
 * link above them and touches none, so the content decides; the file system's word that nothing has
 * changed is taken first, because it is cheap.
 *
 * Files are written one after the other, and not at once. What has changed is therefore used when it
 * looks the same a second later.
 */
export class RenewedKeys {
  readonly #options: RenewedKeysOptions;
  readonly #paths: readonly string[];
  #loaded: LoadedKeys;
  /** What the file system said of the files when their content was `#content`; '' when unknown. */
  #stamp = '';
  /** Digest of what was last used, or reported as trouble. */
  #content: string;
  /** Digest of the last look. */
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
    this.#lookLater();
  }

  get material(): KeyMaterial {
    return this.#loaded.material;
  }

  /** Certificates and revocation lists, with the time when each expires. */
  get certificates(): readonly DatedCertificate[] {
    return this.#loaded.certificates;
  }

  /** Looks now, and uses what is there; for SIGHUP and an operator's command. */
  async check(): Promise<void> {
    await this.#queue(() => this.#look('atOnce'));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #lookLater(): void {
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => {
      void this.#queue(() => this.#look('onceSettled')).then(() => this.#lookLater());
    }, LOOK_EVERY_MS).unref();
  }

  /** One look at a time: a slow disk must not let them overtake each other. */
  #queue(look: () => Promise<void>): Promise<void> {
    this.#work = this.#work.then(look);
    return this.#work;
  }

  async #look(use: 'atOnce' | 'onceSettled'): Promise<void> {
    const stamp = await stampOf(this.#paths);
    if (stamp === this.#stamp) return;
    const content = digestOf(this.#paths);
    const isSettled = content === this.#seen;
    this.#seen = content;
    if (this.#isClosed || (use === 'onceSettled' && !isSettled)) return;
    // Within one tick of its clock the file system gives two changes the same time.
    this.#stamp = isSettled ? stamp : '';
    if (content === this.#content) return;
    this.#content = content;
    this.#use();
  }

  #use(): void {
    const { files, onRenewed, onTrouble } = this.#options;
    const before = this.#loaded;
    try {
      const loaded = loadKeys(files);
      refuseExpired(loaded, before);
      this.#loaded = loaded;
      if (!isDeepStrictEqual(before.material, loaded.material)) onRenewed(loaded.material);
    } catch (error) {
      this.#loaded = before;
      const reason = error instanceof Error ? error.message : String(error);
      onTrouble(`${reason} (what was there before stays in use)`);
    }
  }
}

/** Nobody renews a certificate to one that has ended. */
function refuseExpired(loaded: LoadedKeys, before: LoadedKeys): void {
  const own = loaded.certificates.find(({ use }) => use === 'own');
  const old = before.certificates.find(({ use }) => use === 'own');
  const nowMs = Date.now();
  if (own === undefined || own.endMs > nowMs || (old !== undefined && old.endMs <= nowMs)) return;
  const advice = 'put a renewed one there';
  throw new KeyFileError(own.file, 'the new certificate has expired already', advice);
}

function pathsOf(files: KeyFiles): readonly string[] {
  const { keyStore, certificates, trustStore, revocationLists = [] } = files;
  const inStore = (store: StoreFile | undefined) => [store?.path, store?.passwordPath];
  return [keyStore, certificates, trustStore]
    .flatMap(inStore)
    .concat(revocationLists)
    .filter((path) => path !== undefined);
}

/** Which files these are, and when they were changed. */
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
