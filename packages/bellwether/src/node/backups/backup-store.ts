import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PRIVATE_FILE, readIdentity, RealFileSystem } from '@bellwether/storage';
import type { BackupsConfig, NodeConfig } from '../node-config.ts';
import type { BackupRecord } from './backup-record.ts';

/**
 * Keeps the record in the data directory, so that a restart of all nodes does not cause a backup.
 */
const RECORD_FILE = 'last-backup.json';

/** The files of scheduled backups on this node. */
export class BackupStore {
  readonly #config: BackupsConfig;
  readonly #node: Pick<NodeConfig, 'dataDir' | 'clusterId'>;
  #saving: Promise<void> = Promise.resolve();

  constructor(config: BackupsConfig, node: Pick<NodeConfig, 'dataDir' | 'clusterId'>) {
    this.#config = config;
    this.#node = node;
  }

  /** The name sorts by time. */
  pathAt(timeMs: number): string {
    const time = new Date(timeMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
    return join(this.#config.directory, `${time}-${this.#tag()}.backup`);
  }

  /**
   * Removes this cluster's backups beyond `keep`, and those that a crash left unfinished. The
   * backups of another identity stay: a cluster that starts empty must not push out the good ones.
   */
  async removeOld(): Promise<void> {
    const { directory, keep } = this.#config;
    const own = String.raw`\d{8}T\d{6}Z-${this.#tag()}\.backup`;
    const names = (await readdir(directory)).sort();
    const matching = (pattern: string): string[] =>
      names.filter((name) => new RegExp(`^${pattern}$`).test(name));
    const unfinished = matching(String.raw`\.${own}\.\d+\.tmp`);
    for (const name of [...matching(own).slice(0, -keep), ...unfinished]) {
      await rm(join(directory, name), { force: true });
    }
  }

  /** Undefined if it is missing, unreadable, or from another identity. */
  loadRecord(): BackupRecord | undefined {
    try {
      const text = readFileSync(join(this.#node.dataDir, RECORD_FILE), 'utf8');
      const { tag, ...record } = JSON.parse(text) as BackupRecord & { readonly tag: string };
      return tag === this.#tag() && Number.isFinite(record.sinceMs) ? record : undefined;
    } catch {
      return undefined;
    }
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
    const id = readIdentity(new RealFileSystem(), dataDir)?.id ?? clusterId;
    return createHash('sha256').update(id).digest('hex').slice(0, 8);
  }
}
