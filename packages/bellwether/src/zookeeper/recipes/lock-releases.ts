import { type Coordinator, lastZxid, parentPath, znodeAt } from '@bellwether/coordination';
import { type Contender, sortContenders, type Stat } from '@bellwether/protocol';
import { RECIPE_LIMITS } from './limits.ts';
import { contenderAt } from './lock-paths.ts';

interface Release {
  readonly sequence: number;
  readonly timeMs: number;
}

/** Both lists ascend in sequence and in time. A reader waits only for writers. */
interface Releases {
  all: Release[];
  writers: Release[];
}

/** A list is pruned when it exceeds twice the lock's contenders by this much. */
const SLACK = 16;

/**
 * Remembers when the contenders of contended locks left. The tree records only when a holder asked
 * for its lock; it acquired the lock when its last predecessor left. The record is local to this
 * node and is not part of a snapshot.
 */
export class LockReleases {
  readonly #coordinator: Coordinator;
  readonly #locks = new Map<string, Releases>();
  /** Releases up to this zxid may be missing. */
  #forgottenZxid = 0;

  constructor(coordinator: Coordinator) {
    this.#coordinator = coordinator;
  }

  onDeleted(path: string, timeMs: number): void {
    const parent = parentPath(path)!;
    const lock = parent || '/';
    const left = znodeAt(this.#coordinator, lock)?.numChildren ?? 0;
    if (left === 0) return void this.#locks.delete(lock);
    const contender = contenderAt(lock, path.slice(parent.length + 1));
    if (contender === undefined) return;
    const releases = this.#locks.get(lock) ?? this.#add(lock);
    const release = { sequence: contender.sequence, timeMs };
    push(releases.all, release);
    if (!contender.isReader) push(releases.writers, release);
    const length = Math.max(releases.all.length, releases.writers.length);
    if (length > 2 * Math.min(left, RECIPE_LIMITS.releasedContendersMax) + SLACK) {
      this.#prune(lock, releases, left);
    }
  }

  /** Call it when the state has been replaced by a snapshot. */
  forgetAll(): void {
    this.#locks.clear();
    this.#forgottenZxid = lastZxid(this.#coordinator);
  }

  /** The time at which a holder acquired its lock; null if this node has not seen that. */
  heldSinceMs(
    lock: string,
    holder: Contender,
    znode: Pick<Stat, 'ctime' | 'czxid'>,
  ): number | null {
    const releases = this.#locks.get(lock)?.[holder.isReader ? 'writers' : 'all'];
    const last = releases?.findLast(({ sequence }) => sequence < holder.sequence);
    if (last !== undefined) return Math.max(last.timeMs, znode.ctime);
    const neverWaited =
      znode.czxid > this.#forgottenZxid ||
      holder.sequence === 0 ||
      znodeAt(this.#coordinator, lock)?.pzxid === znode.czxid;
    return neverWaited ? znode.ctime : null;
  }

  #add(lock: string): Releases {
    if (this.#locks.size >= RECIPE_LIMITS.releasedLocksMax) this.forgetAll();
    const releases = { all: [], writers: [] };
    this.#locks.set(lock, releases);
    return releases;
  }

  /** Keeps the last release, and the last one before each remaining contender. */
  #prune(lock: string, releases: Releases, left: number): void {
    if (left > RECIPE_LIMITS.releasedContendersMax) {
      this.#locks.delete(lock);
      this.#forgottenZxid = lastZxid(this.#coordinator);
      return;
    }
    const contenders = sortContenders(znodeAt(this.#coordinator, lock)?.childNames() ?? []);
    const needed = (list: readonly Release[]): Release[] => {
      let next = 0;
      return list.filter(({ sequence }, at) => {
        while (next < contenders.length && contenders[next]!.sequence <= sequence) next++;
        const following = list[at + 1]?.sequence;
        return following === undefined || (contenders[next]?.sequence ?? Infinity) <= following;
      });
    };
    releases.all = needed(releases.all);
    releases.writers = needed(releases.writers);
  }
}

/** An earlier release with a higher number is never again the last one before any contender. */
function push(list: Release[], release: Release): void {
  while (list.length > 0 && list.at(-1)!.sequence >= release.sequence) list.pop();
  list.push(release);
}
