import { readFileSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PRIVATE_FILE, readIdentity, RealFileSystem } from '@bellwether/storage';
import { nameInClusterId } from '../../../shared/generated-id.ts';
import { MountProcess } from '../mount-process.ts';
import { historyTag, tagOf } from '../other-history.ts';
import type { BackupsConfig } from '../settings.ts';
import { readManifest } from '../archive-file.ts';
import { chunksOf } from '../file-calls.ts';
import { isArchiveOn, writeBackup } from './backup-files.ts';
import type { BackupRecord } from './backup-record.ts';
import type { Backup, BackupSource, EarlierBackup } from './backup-source.ts';

/**
 * Keeps the record in the data directory, so that a restart of all nodes does not cause a backup.
 */
const RECORD_FILE = 'last-backup.json';

const BACKUP_FILE = /^\d{8}T\d{6}Z-[\da-f]{8}\.backup(\.partial)?$/;

const timeInName = (name: string): number =>
  Date.parse(name.replace(/^(....)(..)(..T..)(..)(..Z).*/, '$1-$2-$3:$4:$5'));

type Examined = EarlierBackup | 'unrelated';

type UnreadableBackup = Pick<EarlierBackup, 'file' | 'timeMs'> & { readonly isUnreadable: true };

export type Predecessor = EarlierBackup | UnreadableBackup;

export interface StoreOwner {
  readonly dataDir: string;
  readonly clusterId: string;
}

/** The directory of the last scheduled backup that the node in `dataDir` knows of. */
export function lastBackupDirectory(dataDir: string): string | undefined {
  const file = readRecord(dataDir)?.last?.file;
  return file && dirname(file);
}

function readRecord(dataDir: string): (BackupRecord & { readonly tag: string }) | undefined {
  try {
    return JSON.parse(readFileSync(join(dataDir, RECORD_FILE), 'utf8')) ?? undefined;
  } catch {
    return undefined;
  }
}

/** The files of scheduled backups on this node. */
export class BackupStore {
  readonly #config: BackupsConfig;
  readonly #node: StoreOwner;
  /** The files of the latest search, by name. One without a manifest may have to be read whole. */
  #examined = new Map<string, Examined>();
  #saving: Promise<void> = Promise.resolve();
  #isStopping = false;

  constructor(config: BackupsConfig, node: StoreOwner) {
    this.#config = config;
    this.#node = node;
  }

  /** The name sorts by time. */
  pathAt(timeMs: number): string {
    const time = new Date(timeMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
    return join(this.#config.directory, `${time}-${this.#tag()}.backup`);
  }

  /** Returns the size of the file. @throws ClusterError; system errors; errors of the backup */
  write(file: string, backup: Backup): Promise<number> {
    return this.#withMount((mount) => writeBackup(mount, file, backup));
  }

  /** From now on, a directory that does not respond is given up quickly. */
  onStopping(): void {
    this.#isStopping = true;
  }

  async #withMount<T>(use: (mount: MountProcess) => Promise<T>): Promise<T> {
    const mount = new MountProcess(this.#config.directory, () => this.#isStopping);
    try {
      return await use(mount);
    } finally {
      await mount.end();
    }
  }

  async #namesOn(mount: MountProcess): Promise<string[]> {
    const [names] = await mount.call('readdir', this.#config.directory);
    return (names as string[]).sort();
  }

  /**
   * Removes this cluster's backups beyond `keep`, and those that a crash left unfinished. The
   * backups of another identity stay: a cluster that starts empty must not push out the good ones.
   * Nor does a partial backup push out a complete one, or any backup the last copy of a group.
   */
  removeOld(): Promise<void> {
    return this.#withMount((mount) => this.#removeOld(mount));
  }

  async #removeOld(mount: MountProcess): Promise<void> {
    const { directory, keep } = this.#config;
    const own = String.raw`\d{8}T\d{6}Z-${this.#tag()}\.backup(\.partial)?`;
    const names = await this.#namesOn(mount);
    const matching = (pattern: string): string[] =>
      names.filter((name) => new RegExp(`^${pattern}$`).test(name));
    const unfinished = matching(String.raw`\.${own}\.\d+\.tmp`);
    const all = matching(own);
    const complete = all.filter((name) => name.endsWith('.backup'));
    const newest = new Set([...all.slice(-keep), ...complete.slice(-keep)]);
    const lastCopies = (await this.#withLastCopies(mount, all)).filter((name) => !newest.has(name));
    const kept = new Set([...newest, ...lastCopies.slice(-keep)]);
    for (const name of [...all.filter((it) => !kept.has(it)), ...unfinished]) {
      await mount.call('rm', join(directory, name), { force: true });
    }
  }

  /**
   * The newest backup of an earlier history with this cluster's name, if this history began empty. A
   * history that has a backup after `sinceMs` belongs to another running cluster. A history without
   * any readable file may be this cluster's too, as when its user has got another uid.
   */
  async findPredecessor(sinceMs: number, source: BackupSource): Promise<Predecessor | undefined> {
    const { dataDir } = this.#node;
    if (readIdentity(new RealFileSystem(), dataDir)?.origin !== 'bootstrap') return undefined;
    return await this.#withMount((mount) => this.#search(mount, sinceMs, source));
  }

  async #search(
    mount: MountProcess,
    sinceMs: number,
    source: BackupSource,
  ): Promise<Predecessor | undefined> {
    const names = await this.#namesOn(mount).catch(() => []);
    const known = this.#examined;
    this.#examined = new Map();
    const seen = new Set([this.#tag()]);
    const unreadable = new Map<string, UnreadableBackup>();
    for (const name of names.filter((it) => BACKUP_FILE.test(it)).reverse()) {
      const [, tag = ''] = name.split(/[-.]/);
      if (seen.has(tag)) continue;
      const backup =
        known.get(name) ?? (await this.#examine(mount, name, source).catch(() => undefined));
      if (mount.hasFailed) return undefined;
      if (backup === undefined) {
        const file = join(this.#config.directory, name);
        if (!unreadable.has(tag))
          unreadable.set(tag, { file, timeMs: timeInName(name), isUnreadable: true });
        continue;
      }
      unreadable.delete(tag);
      this.#examined.set(name, backup);
      seen.add(tag);
      if (backup !== 'unrelated' && backup.timeMs < sinceMs) return backup;
    }
    return [...unreadable.values()].find(({ timeMs }) => timeMs < sinceMs);
  }

  /** Returns 'unrelated' for the backup of a cluster with another name. @throws if it is unreadable */
  async #examine(mount: MountProcess, name: string, source: BackupSource): Promise<Examined> {
    const file = join(this.#config.directory, name);
    if (source.recognizes !== undefined && !(await isArchiveOn(mount, file))) {
      const isOwn = await source.recognizes(file, chunksOf(mount, file));
      return isOwn ? { file, timeMs: timeInName(name), hasManifest: false } : 'unrelated';
    }
    const { clusterId, createdMs } = await readManifest(file, mount);
    const isOwn = nameInClusterId(clusterId) === nameInClusterId(this.#node.clusterId);
    return isOwn ? { file, timeMs: createdMs, hasManifest: true } : 'unrelated';
  }

  /** The files that are the newest to hold some group. @param names the oldest first */
  async #withLastCopies(mount: MountProcess, names: readonly string[]): Promise<readonly string[]> {
    const newest = new Map<number, string>();
    for (const name of names) {
      const manifest = await readManifest(join(this.#config.directory, name), mount).catch(
        () => undefined,
      );
      for (const { id } of manifest?.groups ?? []) newest.set(id, name);
    }
    return [...new Set(newest.values())].sort();
  }

  /** Undefined if it is missing, unreadable, or from another identity. */
  loadRecord(): BackupRecord | undefined {
    const stored = readRecord(this.#node.dataDir);
    if (stored === undefined) return undefined;
    const { tag, ...record } = stored;
    return tag === this.#tag() && Number.isFinite(record.sinceMs) ? record : undefined;
  }

  /** Never rejects: the peers have the record too, and its loss costs one extra backup. */
  saveRecord(record: BackupRecord): Promise<void> {
    const file = join(this.#node.dataDir, RECORD_FILE);
    const save = async (): Promise<void> => {
      const text = `${JSON.stringify({ ...record, tag: this.#tag() })}\n`;
      await writeFile(`${file}.tmp`, text, PRIVATE_FILE);
      await rename(`${file}.tmp`, file);
    };
    this.#saving = this.#saving.then(save).catch(() => undefined);
    return this.#saving;
  }

  /** A short hash of the cluster's identity, or of its id if it has no identity yet. */
  #tag(): string {
    const { dataDir, clusterId } = this.#node;
    return historyTag({ dataDir }) ?? tagOf(clusterId);
  }
}
