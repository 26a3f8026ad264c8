import { type Client, isClientError, type Stat } from '@bellwether/client';
import type { ImportedState } from '@bellwether/coordination';
import { ZnodeRecord } from '@bellwether/zookeeper-files';
import type { Progress } from '../../common/progress.ts';
import { parentOf } from '../../zookeeper/history/changes.ts';
import { POINT_IN_TIME_LIMITS } from '../../zookeeper/history/limits.ts';
import { type Affected, isSameAcl, isSameData, none, note } from './losses.ts';

export interface SubtreeOptions {
  /** The root of the subtree, which must exist in the backup. */
  readonly path: string;
  /** Existing znodes get the backup's data and ACL. */
  readonly overwrite: boolean;
  /** Sequence counters are also advanced where the backup has no sequential children. */
  readonly allCounters: boolean;
}

/** The differences between a subtree of a backup and the running cluster. */
export interface SubtreePlan {
  /** Ancestors of the subtree that the cluster lacks, parents first. */
  readonly ancestors: string[];
  /** The topmost znodes that the cluster lacks. */
  readonly missingRoots: string[];
  /** All znodes to be created. */
  readonly missing: Affected;
  readonly otherData: string[];
  readonly otherAcl: string[];
  /** Existing znodes with different data or a different ACL. */
  readonly different: Affected;
  /**
   * Ephemerals where the backup has a persistent znode. They stay, and nothing is created below
   * them.
   */
  readonly ephemeral: Affected;
  /** For each parent, the shortfall of its sequence counter after its children are restored. */
  readonly counters: Map<string, number>;
  equal: number;
  /** Total size of the paths and data of the missing znodes. */
  missingBytes: number;
}

/** Holds the cluster's own members and quotas, which are never restored. */
export const SYSTEM_ROOT = '/zookeeper';
/** The client returns this for null data. */
const NO_DATA = new Uint8Array(0);
const SEQUENTIAL_NAME = /\d{10}$/;

/** The znodes of a backup, by path. */
export class SavedTree {
  readonly #state: ImportedState;

  constructor(state: ImportedState) {
    this.#state = state;
  }

  has(path: string): boolean {
    return this.#state.tree.get(path) !== undefined;
  }

  /** Its `cversion` is the sequence counter. */
  read(path: string): ZnodeRecord {
    const znode = new ZnodeRecord();
    this.#state.read(path, znode);
    return znode;
  }

  /** Sorted paths, so that sequential children are restored in order. */
  children(path: string): string[] {
    const names = this.#state.tree.get(path)?.childNames() ?? [];
    const paths = names.sort().map((name) => `${path === '/' ? '' : path}/${name}`);
    return paths.filter((child) => child !== SYSTEM_ROOT);
  }

  /** The subtree in depth-first pre-order. */
  *subtree(root: string): Generator<string> {
    const levels = [[root].values()];
    for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
      const path = level.next().value;
      if (path === undefined) levels.pop();
      else {
        yield path;
        levels.push(this.children(path).values());
      }
    }
  }
}

/** The sequence counter of a znode: how many children it has ever had. */
export const counterOf = ({ cversion, numChildren }: Stat): number =>
  ((cversion + numChildren) >>> 0) / 2;

/** Compares the subtree with the cluster, without changing anything. @throws ClientError */
export function planSubtree(
  client: Client,
  saved: SavedTree,
  options: SubtreeOptions,
  progress: Progress,
): Promise<SubtreePlan> {
  return new Planner(client, saved, options, progress).run();
}

class Planner {
  readonly #client: Client;
  readonly #saved: SavedTree;
  readonly #options: SubtreeOptions;
  readonly #progress: Progress;
  readonly #plan: SubtreePlan = {
    ancestors: [],
    missingRoots: [],
    missing: none(),
    otherData: [],
    otherAcl: [],
    different: none(),
    ephemeral: none(),
    counters: new Map(),
    equal: 0,
    missingBytes: 0,
  };

  constructor(client: Client, saved: SavedTree, options: SubtreeOptions, progress: Progress) {
    this.#client = client;
    this.#saved = saved;
    this.#options = options;
    this.#progress = progress;
  }

  async run(): Promise<SubtreePlan> {
    const { path } = this.#options;
    const { inFlightMax } = POINT_IN_TIME_LIMITS;
    let bytes = 0;
    for (const each of this.#saved.subtree(path)) bytes += bytesOf(this.#saved.read(each));
    this.#progress.begin('comparing with the cluster', bytes);
    await this.#client.sync();
    await this.#planAncestors();
    const queue = [path];
    for (let at = 0; at < queue.length;) {
      const paths = queue.slice(at, at + inFlightMax);
      at += paths.length;
      const below = await Promise.all(paths.map((each) => this.#compare(each)));
      for (const child of below.flat()) queue.push(child);
    }
    for (const [parent, short] of this.#plan.counters) {
      if (short <= 0) this.#plan.counters.delete(parent);
    }
    return this.#plan;
  }

  /** The subtree's root may itself be a sequential child, so the ancestors' counters matter too. */
  async #planAncestors(): Promise<void> {
    const { ancestors } = this.#plan;
    for (let child = this.#options.path; child !== '/'; child = parentOf(child)) {
      const parent = parentOf(child);
      const stat = await this.#client.exists(parent);
      this.#planCounter(this.#saved.read(parent), [child], stat === null ? 0 : counterOf(stat));
      if (stat !== null) break;
      ancestors.unshift(parent);
    }
    for (const path of ancestors) this.#planCreation(this.#saved.read(path));
  }

  /** @returns the children that have to be compared too */
  async #compare(path: string): Promise<readonly string[]> {
    const present = await this.#readPresent(path);
    if (present === undefined) return this.#planMissing(path);
    const plan = this.#plan;
    const znode = this.#saved.read(path);
    this.#progress.add(bytesOf(znode));
    if (present.stat.ephemeralOwner !== 0) {
      note(plan.ephemeral, path);
      return [];
    }
    const hasSameData = isSameData(present.data, znode.data ?? NO_DATA);
    const hasSameAcl = isSameAcl(present.acls, znode.acls);
    if (!hasSameData) plan.otherData.push(path);
    if (!hasSameAcl) plan.otherAcl.push(path);
    if (hasSameData && hasSameAcl) plan.equal += 1;
    else note(plan.different, path);
    const children = this.#saved.children(path);
    this.#planCounter(znode, children, counterOf(present.stat));
    return children;
  }

  async #readPresent(path: string) {
    try {
      const reads = [this.#client.getData(path), this.#client.getAcl(path)] as const;
      const [{ data, stat }, { acls }] = await Promise.all(reads);
      return { data, stat, acls };
    } catch (error) {
      if (isClientError(error, 'noNode')) return undefined;
      throw error;
    }
  }

  #planMissing(root: string): readonly string[] {
    this.#plan.missingRoots.push(root);
    for (const path of this.#saved.subtree(root)) {
      const znode = this.#saved.read(path);
      this.#progress.add(bytesOf(znode));
      this.#planCreation(znode);
      if (znode.cversion !== 0) this.#planCounter(znode, this.#saved.children(path), 0);
    }
    return [];
  }

  #planCreation(znode: ZnodeRecord): void {
    const { missing, counters } = this.#plan;
    const parent = parentOf(znode.path);
    const short = counters.get(parent);
    if (short !== undefined) counters.set(parent, short - 1);
    note(missing, znode.path);
    this.#plan.missingBytes += bytesOf(znode);
  }

  #planCounter(znode: ZnodeRecord, children: readonly string[], present: number): void {
    const matters = this.#options.allCounters || children.some((one) => SEQUENTIAL_NAME.test(one));
    const short = (znode.cversion >>> 0) - present;
    if (matters && short > 0) this.#plan.counters.set(znode.path, short);
  }
}

export const bytesOf = ({ path, data }: ZnodeRecord): number => path.length + (data?.length ?? 0);
