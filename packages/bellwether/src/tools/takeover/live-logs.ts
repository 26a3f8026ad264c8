import { setTimeout as sleep } from 'node:timers/promises';
import { firstZxidOf, zxidText } from '@bellwether/zookeeper-files';
import { TAKEOVER_LIMITS } from './limits.ts';
import {
  byStanding,
  findOldFiles,
  type OldFiles,
  type Standing,
  standingFrom,
} from './old-files.ts';

const POLL_MS = 100;

/**
 * The files of old servers that can be read here. They count once they were seen to keep up with the leader: an old
 * copy, or a dataDir without its dataLogDir, would vouch for writes that it does not have.
 */
export class LiveLogs {
  /** Why some do not count. */
  trouble: string | undefined;
  readonly #paths: readonly string[];
  readonly #ids = new Set<number>();

  constructor(paths: readonly string[]) {
    this.#paths = paths;
  }

  /** The ids of the servers whose files count. */
  get serverIds(): readonly number[] {
    return [...this.#ids];
  }

  /** @throws DataError; the system's error */
  files(): readonly OldFiles[] {
    if (this.#ids.size === 0) return [];
    return findOldFiles(this.#paths).filter(({ serverId }) => this.#ids.has(serverId));
  }

  /** Gives them a moment to reach what the leader has committed. */
  async compareWith(leader: Standing): Promise<void> {
    const untilMs = performance.now() + TAKEOVER_LIMITS.settleMs;
    while (!this.#compare(leader) && performance.now() < untilMs) await sleep(POLL_MS);
  }

  /** Whether a server has logged more than `last`. @throws DataError; the system's error */
  areBeyond(last: Standing): boolean {
    return this.files().some((files) => byStanding(standingFrom(files, last.zxid), last) > 0);
  }

  /** Forgets what was seen so far. */
  doubt(): void {
    this.#ids.clear();
  }

  #compare({ epoch, zxid }: Standing): boolean {
    this.trouble = undefined;
    try {
      for (const files of findOldFiles(this.#paths)) {
        const own = standingFrom(files, zxid);
        // No transaction has the zxid with which an epoch begins, but the epochs before have left logs.
        const isIdle = zxid === firstZxidOf(epoch) && files.source.logs.length > 0;
        if (own.epoch === epoch && (own.zxid >= zxid || isIdle)) this.#ids.add(files.serverId);
        else
          this.trouble = `the logs in ${files.source.name} do not have the leader's ${zxidText(zxid)}`;
      }
    } catch (error) {
      this.trouble = (error as Error).message;
    }
    return this.trouble === undefined;
  }
}
