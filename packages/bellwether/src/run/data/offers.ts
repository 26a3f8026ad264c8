import type { FolderReplica } from '@bellwether/folder';
import { DATA_LIMITS } from '../limits.ts';
import type { Offer } from './fitness.ts';

/** Keeps looking at the folders that wait for their adoption, since an operator may change them. */
export class Offers {
  current: Offer | undefined;
  /** Why they cannot be read. */
  problem: string | undefined;
  readonly #replica: FolderReplica;
  /** The fingerprint of the names for which `current` has that of the contents. */
  #names: string | undefined;
  #dueMs = 0;

  constructor(replica: FolderReplica) {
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
      const { files, bytes, fingerprint: names } = await this.#replica.survey(folders, 'names');
      const fingerprint = names === this.#names ? this.current?.fingerprint : undefined;
      restMs = Math.max(restMs, 4 * (performance.now() - startedMs));
      this.current = { folders, files, bytes, fingerprint };
      this.#names = names;
      if (hasRival && files > 0 && fingerprint === undefined)
        this.current = { folders, ...(await this.#replica.survey(folders, 'contents')) };
      this.problem = undefined;
    } catch (error) {
      this.current = undefined;
      this.problem = (error as Error).message;
    }
    this.#dueMs = performance.now() + restMs;
  }
}
