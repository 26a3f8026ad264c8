import type { FolderReplica } from '@bellwether/folder';
import { DATA_LIMITS } from '../limits.ts';
import type { DataSettings } from '../settings.ts';
import type { Offer } from './fitness.ts';
import { adviceOn, findLinkOut } from './outside.ts';

/** Keeps looking at the folders that wait for their adoption, since an operator may change them. */
export class Offers {
  current: Offer | undefined;
  /** Why they cannot be read, or cannot be replicated whole. */
  problem: string | undefined;
  readonly #replica: FolderReplica;
  readonly #settings: DataSettings;
  /** The fingerprint of the names for which `current` has that of the contents. */
  #names: string | undefined;
  #dueMs = 0;

  constructor(replica: FolderReplica, settings: DataSettings) {
    this.#settings = settings;
    this.#replica = replica;
  }

  /** @param hasRival another replica has files too */
  update(folders: readonly string[], hasRival: boolean): void {
    if (folders.length === 0) this.current = this.problem = undefined;
    else if (performance.now() >= this.#dueMs) void this.#survey(folders.toSorted(), hasRival);
  }

  async #survey(folders: readonly string[], hasRival: boolean): Promise<void> {
    const startedMs = performance.now();
    let restMs: number = DATA_LIMITS.surveyMs;
    this.#dueMs = Infinity;
    try {
      const survey = (depth: 'names' | 'contents') => this.#replica.survey(folders, depth);
      const { files, bytes, links, fingerprint: names } = await survey('names');
      this.problem = await this.#problemOf(links);
      const fingerprint = names === this.#names ? this.current?.fingerprint : undefined;
      restMs = Math.max(restMs, 4 * (performance.now() - startedMs));
      this.current = { folders, files, bytes, fingerprint };
      this.#names = names;
      if (hasRival && files > 0 && fingerprint === undefined)
        this.current = { ...this.current, fingerprint: (await survey('contents')).fingerprint };
    } catch (error) {
      this.current = undefined;
      this.problem = (error as Error).message;
    }
    this.#dueMs = performance.now() + restMs;
  }

  /** Only a first start is refused. A link that a client has uploaded must not prevent a failover. */
  async #problemOf(links: readonly string[]): Promise<string | undefined> {
    if (this.#settings.isShared) return undefined;
    const it = await findLinkOut(links, this.#settings, this.#replica, Infinity);
    return (
      it && `the link ${it.link} leads to ${it.target}, which is not replicated: ${adviceOn(it)}`
    );
  }
}
