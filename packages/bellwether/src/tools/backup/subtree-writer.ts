import {
  type Client,
  isClientError,
  OPEN_ACL,
  TransactionError,
  type ZnodeOptions,
} from '@bellwether/client';
import { isContainer, ttlOf } from '@bellwether/protocol';
import type { ZnodeRecord } from '@bellwether/zookeeper-files';
import type { Progress } from '../../common/progress.ts';
import { POINT_IN_TIME_LIMITS } from '../../zookeeper/history/limits.ts';
import { type Affected, none, note } from './losses.ts';
import { bytesOf, counterOf, type SavedTree, type SubtreePlan } from './subtree-plan.ts';

/** Created and deleted in one transaction, which advances its parent's sequence counter. */
const COUNTER_CHILD = 'bellwether-restore-counter';
/** A generous estimate of the encoding overhead of one operation or ACL entry. */
const OVERHEAD_BYTES = 48;

/**
 * Applies a plan with ordinary client writes, so that ACLs, quotas, watches and the audit log apply
 * as usual. Every step is idempotent.
 */
export class SubtreeWriter {
  /** Znodes that could not be written, because they or their parents were deleted meanwhile. */
  readonly vanished: Affected = none();
  readonly #client: Client;
  readonly #saved: SavedTree;
  readonly #progress: Progress;
  #batchBytes: number = POINT_IN_TIME_LIMITS.batchBytesMax;

  constructor(client: Client, saved: SavedTree, progress: Progress) {
    this.#client = client;
    this.#saved = saved;
    this.#progress = progress;
  }

  /** Each znode is created with its final ACL. @throws ClientError */
  async create({ ancestors, missingRoots, missingBytes }: SubtreePlan): Promise<void> {
    const saved = this.#saved;
    function* missing(): Generator<ZnodeRecord> {
      for (const path of ancestors) yield saved.read(path);
      for (const root of missingRoots)
        for (const path of saved.subtree(root)) yield saved.read(path);
    }
    this.#progress.begin('creating znodes', missingBytes);
    let batch: ZnodeRecord[] = [];
    let bytes = 0;
    for (const znode of missing()) {
      const isFull = batch.length === POINT_IN_TIME_LIMITS.batchOperationsMax;
      if (isFull || bytes + requestBytesOf(znode) > this.#batchBytes) {
        await this.#createAll(batch);
        [batch, bytes] = [[], 0];
      }
      batch.push(znode);
      bytes += requestBytesOf(znode);
    }
    await this.#createAll(batch);
  }

  /** Without this, a new sequential child would sort before restored ones, or collide with one. */
  async advanceCounters({ counters }: SubtreePlan): Promise<void> {
    const steps = [...counters.values()].reduce((sum, short) => sum + short, 0);
    this.#progress.begin('advancing sequence counters', steps * 2 * OVERHEAD_BYTES);
    await this.#forEach([...counters.keys()], 1, (path) => this.#advance(path));
  }

  /** ACLs last, since they may take away the right to write. */
  async overwrite({ otherData, otherAcl }: SubtreePlan): Promise<void> {
    const { inFlightMax } = POINT_IN_TIME_LIMITS;
    const sizeOf = (path: string): number => bytesOf(this.#saved.read(path));
    const bytes = otherData.reduce((sum, path) => sum + sizeOf(path), 0);
    this.#progress.begin('overwriting znodes', bytes);
    await this.#forEach(otherData, inFlightMax, async (path) => {
      await this.#client.setData(path, this.#saved.read(path).data);
      this.#progress.add(sizeOf(path));
    });
    await this.#forEach(otherAcl, inFlightMax, async (path) => {
      await this.#client.setAcl(path, aclsOf(this.#saved.read(path)));
    });
  }

  async #createAll(znodes: readonly ZnodeRecord[]): Promise<void> {
    const left = [...znodes];
    await this.#retrying(async () => {
      while (left.length > 0) left.splice(...(await this.#createSome(left)));
    });
    this.#progress.add(znodes.reduce((sum, znode) => sum + bytesOf(znode), 0));
  }

  /** @returns the position and count of the znodes that were handled */
  async #createSome(znodes: readonly ZnodeRecord[]): Promise<[number, number]> {
    let bytes = 0;
    const some = znodes.filter(
      (znode, at) => (bytes += requestBytesOf(znode)) <= this.#batchBytes || at === 0,
    );
    try {
      const multi = this.#client.multi();
      for (const znode of some) multi.create(znode.path, znode.data, optionsOf(znode));
      // Create a single znode without a transaction, whose overhead could exceed the frame limit.
      const [first] = some as [ZnodeRecord];
      await (some.length > 1
        ? multi.commit()
        : this.#client.create(first.path, first.data, optionsOf(first)));
      return [0, some.length];
    } catch (error) {
      const at = error instanceof TransactionError ? error.failedIndex : 0;
      const hasNoParent = isClientError(error, 'noNode', 'noChildrenForEphemerals');
      if (hasNoParent) note(this.vanished, some[at]!.path);
      // Another client has created it, or an earlier attempt whose answer was lost.
      else if (!isClientError(error, 'nodeExists')) throw error;
      return [at, 1];
    }
  }

  async #advance(path: string): Promise<void> {
    const child = `${path === '/' ? '' : path}/${COUNTER_CHILD}`;
    const wanted = this.#saved.read(path).cversion >>> 0;
    const stat = await this.#client.exists(path);
    for (let short = stat === null ? 0 : wanted - counterOf(stat); short > 0;) {
      const fitting = Math.floor(this.#batchBytes / (2 * (child.length + OVERHEAD_BYTES)));
      const steps = Math.min(short, POINT_IN_TIME_LIMITS.batchOperationsMax, Math.max(1, fitting));
      const multi = this.#client.multi();
      for (let step = 0; step < steps; step += 1) multi.create(child).delete(child);
      await multi.commit();
      short -= steps;
      this.#progress.add(steps * 2 * OVERHEAD_BYTES);
    }
  }

  async #forEach(
    paths: readonly string[],
    atOnce: number,
    write: (path: string) => Promise<void>,
  ): Promise<void> {
    const attempt = (path: string): Promise<void> =>
      this.#retrying(() => write(path)).catch((error: unknown) => {
        if (!isClientError(error, 'noNode')) throw error;
        note(this.vanished, path);
      });
    for (let at = 0; at < paths.length; at += atOnce) {
      await Promise.all(paths.slice(at, at + atOnce).map(attempt));
    }
  }

  async #retrying(write: () => Promise<void>): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await write();
      } catch (error) {
        const isTransient = isClientError(
          error,
          'connectionLoss',
          'sessionExpired',
          'sessionMoved',
        );
        if (!isTransient || attempt === POINT_IN_TIME_LIMITS.attemptsMax) throw error;
        // A server with a low frame limit closes the connection on a long request.
        this.#batchBytes = Math.max(POINT_IN_TIME_LIMITS.batchBytesMin, this.#batchBytes / 2);
      }
    }
  }
}

const aclsOf = ({ acls }: ZnodeRecord): ZnodeRecord['acls'] => (acls.length > 0 ? acls : OPEN_ACL);

function optionsOf(znode: ZnodeRecord): ZnodeOptions {
  const acls = aclsOf(znode);
  if (isContainer(znode)) return { acls, kind: 'container' };
  const ttlMs = ttlOf(znode);
  return ttlMs === 0 ? { acls } : { acls, ttlMs };
}

const requestBytesOf = (znode: ZnodeRecord): number =>
  znode.acls.reduce((sum, { id }) => sum + id.length + OVERHEAD_BYTES, OVERHEAD_BYTES) +
  bytesOf(znode);
