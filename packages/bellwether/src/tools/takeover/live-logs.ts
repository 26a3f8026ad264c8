import { setTimeout as sleep } from 'node:timers/promises';
import { firstZxidOf, zxidText } from '@bellwether/zookeeper-files';
import { TAKEOVER_LIMITS } from './limits.ts';
import {
  byPosition,
  findOldFiles,
  type OldFiles,
  type LogPosition,
  positionFrom,
} from './old-files.ts';

const POLL_MS = 100;

/**
 * The files of old servers on this machine. They are trusted only after they were seen to keep up
 * with the leader: a stale copy, or a dataDir without its dataLogDir, would vouch for writes that
 * it lacks.
 */
export class LiveLogs {
  /** The reason why some files are not trusted. */
  trouble: string | undefined;
  readonly #paths: readonly string[];
  readonly #ids = new Set<number>();

  constructor(paths: readonly string[]) {
    this.#paths = paths;
  }

  /** The ids of the servers whose files are trusted. */
  get serverIds(): readonly number[] {
    return [...this.#ids];
  }

  /** @throws DataError; the system's error */
  files(): readonly OldFiles[] {
    if (this.#ids.size === 0) return [];
    return findOldFiles(this.#paths).filter(({ serverId }) => this.#ids.has(serverId));
  }

  /** Waits briefly for the logs to reach what the leader has committed. */
  async compareWith(leader: LogPosition): Promise<void> {
    const untilMs = performance.now() + TAKEOVER_LIMITS.settleMs;
    while (!this.#compare(leader) && performance.now() < untilMs) await sleep(POLL_MS);
  }

  /** True if a server has logged more than `last`. @throws DataError; the system's error */
  areBeyond(last: LogPosition): boolean {
    return this.files().some((files) => byPosition(positionFrom(files, last.zxid), last) > 0);
  }

  /** Withdraws the trust in all files. */
  distrust(): void {
    this.#ids.clear();
  }

  #compare({ epoch, zxid }: LogPosition): boolean {
    this.trouble = undefined;
    try {
      for (const files of findOldFiles(this.#paths)) {
        const own = positionFrom(files, zxid);
        // No transaction has an epoch's first zxid, but earlier epochs must have left logs.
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
