import { realTime } from '@bellwether/basics';
import { nameOf, parentOf, type DataAndStat } from '@bellwether/client';
import { leasePeriodOf, retry } from '@bellwether/client/internal';
import { PersistentEphemeral, TreeCache } from '@bellwether/client/recipes';
import { decodeName, decodeRecord, encodeName } from '../app-znodes.ts';
import type { AppContext, ReplicaIdentity } from '../context.ts';
import type { Runners } from '../crashes/crash-gate.ts';
import { planRoles, type RoleView } from './plan.ts';

export type RoleKind = 'singleton' | 'cron';

/** The data of a candidate's znode. */
interface Candidacy {
  readonly names: readonly string[];
}

interface Contender extends ReplicaIdentity {
  readonly path: string;
}

/** A contender whose patient session has outlasted its process's first session. */
export interface Absentee {
  readonly lockPath: string;
  readonly candidatePath: string;
}

/**
 * Spreads the roles of one kind over the replicas. For singletons, it follows these znodes:
 *
 *     candidates/singletons/<replica id>   ephemeral: {"names": ["mailer"]}
 *     singletons/<name>/<contender>        ephemeral: {"id": "...", "name": "web-1"}
 *
 * The contenders are those of a `Lock`, so the oldest is the holder. Only the replica that the plan
 * names asks for the lock.
 */
export class Placement {
  readonly #context: AppContext;
  readonly #kind: RoleKind;
  readonly #source: string;
  readonly #rolesPath: string;
  readonly #candidatesPath: string;
  readonly #roles: TreeCache;
  readonly #candidates: TreeCache;
  readonly #own: PersistentEphemeral;
  readonly #offered = new Set<string>();
  readonly #listeners = new Set<() => void>();
  #plan: ReadonlyMap<string, string> = new Map();
  #contenders: ReadonlyMap<string, readonly Contender[]> = new Map();
  #offers: ReadonlyMap<string, readonly string[]> = new Map();
  #isLoaded = false;
  #isPlanDue = false;
  #isOfferDue = false;
  #isClosed = false;

  constructor(context: AppContext, kind: RoleKind) {
    const { client, root, replica } = context;
    this.#context = context;
    this.#kind = kind;
    this.#source = `the placement of ${kind}s`;
    this.#rolesPath = `${root}/${kind}s`;
    this.#candidatesPath = `${root}/candidates/${kind}s`;
    const onEnd = (error: Error | undefined): void => error && this.#report(error);
    const options = { onChange: () => this.#planSoon(), onEnd };
    this.#roles = new TreeCache(client, this.#rolesPath, options);
    this.#candidates = new TreeCache(client, this.#candidatesPath, options);
    this.#own = new PersistentEphemeral(client, this.#pathOf(replica.id), '{"names":[]}');
    const onLoaded = (): void => {
      this.#isLoaded = true;
      this.#planSoon();
    };
    Promise.all([this.#roles.ready, this.#candidates.ready]).then(onLoaded, () => undefined);
  }

  /** Offers to run a role. */
  offer(name: string): void {
    this.#offered.add(name);
    this.#publishSoon();
  }

  withdraw(name: string): void {
    if (this.#offered.delete(name)) this.#publishSoon();
  }

  /** Calls `listener` after each new plan. Returns a function that removes it. */
  onPlan(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** True if this replica should run the role. */
  isOurs(name: string): boolean {
    return this.#plan.get(name) === this.#context.replica.id;
  }

  /** True if another replica should run the role, and is already waiting for its lock. */
  isRequested(name: string): boolean {
    const next = this.#contenders.get(name)?.[1];
    // After an outage, a patient holder is not in the plan until it is a candidate again.
    if (!this.candidatesOf(name).includes(this.#context.replica.id)) return false;
    return next !== undefined && next.id === this.#plan.get(name) && !this.isOurs(name);
  }

  holderOf(name: string): ReplicaIdentity | undefined {
    const holder = this.#contenders.get(name)?.[0];
    return holder && { id: holder.id, name: holder.name };
  }

  /** The ids of the processes that offer to run the role, newest first. */
  candidatesOf(name: string): readonly string[] {
    return this.#offers.get(name) ?? [];
  }

  runnersOf(name: string): Runners {
    const ids = this.candidatesOf(name);
    const [id = ''] = ids;
    const stat = this.#candidates.nodes.get(this.#pathOf(id))?.stat;
    return { count: ids.length, newest: stat && { id, sinceMs: stat.ctime } };
  }

  /** The znodes of a role's contenders whose processes are no longer candidates. */
  absenteesOf(name: string): Absentee[] {
    return (this.#contenders.get(name) ?? [])
      .map(({ id, path }) => ({ lockPath: path, candidatePath: this.#pathOf(id) }))
      .filter(({ candidatePath }) => !this.#candidates.nodes.has(candidatePath));
  }

  /** The returned function is true for as long as no replica can take this one for absent. */
  watchPresence(): () => boolean {
    const { client, replica } = this.#context;
    const stat = this.#candidates.nodes.get(this.#pathOf(replica.id))?.stat;
    const period = leasePeriodOf(client);
    return () =>
      stat !== undefined &&
      client.owns(stat) &&
      Math.min(period.leftMs(), client.sessionSafeUntilMs - client.runtime.nowMs()) > 0;
  }

  /** Asks the server, because the local copy may lag behind a lock. */
  async isAlive(id: string, signal: AbortSignal): Promise<boolean> {
    const { client, replica } = this.#context;
    if (id === replica.id) return true;
    return (
      (await retry(client, () => client.exists(this.#pathOf(id), { signal }), signal)) !== null
    );
  }

  /** After `withdraw`: calls `onLast` if this replica turns out to have been the last candidate. */
  ifLastCandidate(name: string, onLast: () => void): void {
    const check = (): void => {
      const ids = this.candidatesOf(name);
      if (this.#offered.has(name) || !this.#isLoaded) return remove();
      if (ids.includes(this.#context.replica.id)) return;
      remove();
      if (ids.length === 0) onLast();
    };
    const remove = this.onPlan(check);
    check();
  }

  /** Resolves when other replicas hold all roles that they offer to run. */
  untilHandedOver(): Promise<void> {
    const { id } = this.#context.replica;
    const isOpen = (name: string): boolean =>
      this.isOurs(name) || (this.holderOf(name)?.id ?? id) === id;
    return new Promise((resolve) => {
      const check = (): void => void ([...this.#plan.keys()].some(isOpen) || resolve());
      this.onPlan(check);
      check();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#roles.close();
    this.#candidates.close();
    // Not awaited: the end of the session deletes the znode too.
    this.#own.close().catch(() => undefined);
  }

  #pathOf(id: string): string {
    return `${this.#candidatesPath}/${encodeName(id)}`;
  }

  /** Roles that are declared together are offered in one write. */
  #publishSoon(): void {
    if (this.#isOfferDue) return;
    this.#isOfferDue = true;
    realTime.queueMicrotask(() => {
      this.#isOfferDue = false;
      const candidacy: Candidacy = { names: [...this.#offered] };
      this.#own.setData(JSON.stringify(candidacy)).catch((error: unknown) => this.#report(error));
    });
  }

  #planSoon(): void {
    if (this.#isPlanDue || !this.#isLoaded) return;
    this.#isPlanDue = true;
    realTime.setImmediate(() => {
      this.#isPlanDue = false;
      this.#contenders = this.#readContenders();
      const roles = this.#readRoles();
      this.#offers = new Map(roles.map(({ name, candidates }) => [name, candidates]));
      this.#plan = planRoles(roles);
      for (const listener of this.#listeners) listener();
    });
  }

  #readContenders(): ReadonlyMap<string, readonly Contender[]> {
    const contenders = new Map<string, Contender[]>();
    for (const [path, { data }] of ephemeralsOf(this.#roles)) {
      const { id = '', name = '' } = decodeRecord<ReplicaIdentity>(data) ?? {};
      append(contenders, decodeName(nameOf(parentOf(path))), { id, name, path });
    }
    return contenders;
  }

  #readRoles(): readonly RoleView[] {
    const candidates = new Map<string, string[]>();
    // Ties go to the newest replica: in a rolling deploy, the older ones are about to leave.
    for (const [path, { data }] of ephemeralsOf(this.#candidates).reverse()) {
      const names = decodeRecord<Candidacy>(data)?.names;
      if (!Array.isArray(names)) continue;
      const id = decodeName(nameOf(path));
      for (const name of names) append(candidates, String(name), id);
    }
    return [...candidates.keys()].sort().map((name) => ({
      name,
      candidates: candidates.get(name)!,
      contenders: (this.#contenders.get(name) ?? []).map(({ id }) => id),
      isMovable: this.#kind === 'cron',
    }));
  }

  #report(error: unknown): void {
    if (!this.#isClosed) this.#context.reportError(error, this.#source);
  }
}

/** Oldest first. */
function ephemeralsOf(cache: TreeCache): [string, DataAndStat][] {
  return [...cache.nodes]
    .filter(([, { stat }]) => stat.ephemeralOwnerHigh !== 0 || stat.ephemeralOwnerLow !== 0)
    .sort(([, a], [, b]) => a.stat.czxid - b.stat.czxid);
}

function append<T>(lists: Map<string, T[]>, key: string, value: T): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}
