import { kindOf, realTime, suggestion } from '@bellwether/basics';
import { ClusterError, isClusterError, type CallOptions } from '@bellwether/cluster';
import { hasLeft } from '@bellwether/cluster/internal';
import { SqlError } from './errors.ts';
import { NODE_LIMITS } from './limits.ts';
import type { Announce } from './machine/commands.ts';
import type { Announcements } from './machine/open-state.ts';
import { awaitControl, ignore, readCurrent, untimed, type Replica } from './replica.ts';

/**
 * For version 1, in which every replica runs a transaction function: keeps it out of the log while a
 * member lacks it, because that member would stop at the entry.
 *
 * Each replica announces its functions through the log.
 */
export class FunctionGate {
  readonly #replica: Replica;
  readonly #names: readonly string[];
  /** Members that have been waited for in vain. One that is down must not block every call. */
  readonly #silent = new Set<number>();

  constructor(replica: Replica, names: readonly string[]) {
    this.#replica = replica;
    this.#names = names.toSorted();
  }

  /** Announces this replica's functions. Waits for a quorum only if they have changed. */
  async announce(signal: AbortSignal | undefined): Promise<void> {
    const { cluster } = this.#replica;
    const stored = this.#announcements[cluster.id];
    const isSame = JSON.stringify(stored ?? []) === JSON.stringify(this.#names);
    if (isSame && stored !== undefined) return;
    const command: Announce = { kind: 'announce', names: this.#names, forget: this.#former() };
    if (isSame) this.#propose(command, untimed()).catch(ignore);
    else await this.#propose(command, untimed(signal));
  }

  /** True if the function may be proposed at once. Otherwise `awaitSupport` decides. */
  isSupported(name: string): boolean {
    const announcements = this.#announcements;
    return this.#peers.every((id) => announcements[id]?.includes(name) ?? this.#silent.has(id));
  }

  /** @throws ClusterError VERSION_NOT_SUPPORTED; as a read */
  async awaitSupport(name: string, signal: AbortSignal): Promise<void> {
    let deadlineMs: number | undefined;
    for (;;) {
      const control = await readCurrent(this.#replica, (state) => state.control, { signal });
      const { announcements } = control;
      const lacking = this.#peers.filter((id) => announcements[id]?.includes(name) === false);
      if (lacking.length > 0) throw notSupported(name, lacking);
      if (this.isSupported(name)) return;
      deadlineMs ??= realTime.nowMs() + NODE_LIMITS.announcementMsMax;
      const leftMs = deadlineMs - realTime.nowMs();
      if (leftMs <= 0) break;
      await awaitControl(this.#replica, control, leftMs, signal);
    }
    for (const id of this.#peers) if (this.#announcements[id] === undefined) this.#silent.add(id);
  }

  /** A new replica often catches up from a snapshot, and then does not learn the outcome. */
  async #propose(command: Announce, options: CallOptions): Promise<void> {
    for (;;) {
      try {
        return void (await this.#replica.cluster.propose(command, options));
      } catch (error) {
        if (!isClusterError(error, 'OUTCOME_UNKNOWN')) throw error;
      }
    }
  }

  get #announcements(): Announcements {
    return this.#replica.machine.state?.control.announcements ?? {};
  }

  get #peers(): readonly number[] {
    const { members, status, id: ownId } = this.#replica.cluster;
    return (members?.members ?? [])
      .filter((it) => !hasLeft(it, status))
      .map(({ id }) => id)
      .filter((id) => id !== ownId);
  }

  /** Under discovery, every replaced replica leaves an announcement behind. */
  #former(): readonly number[] {
    const ids = Object.keys(this.#announcements).map(Number);
    const peers = this.#peers;
    const isCrowded = peers.length > 0 && ids.length > NODE_LIMITS.announcementsKept;
    return isCrowded ? ids.filter((id) => !peers.includes(id)) : [];
  }
}

export function unknownFunction(name: unknown, names: readonly string[]): SqlError {
  const option = 'the `transactions` option of openDatabase';
  if (typeof name !== 'string') {
    const message = `transaction() takes a callback or a name, not ${kindOf(name)}`;
    return new SqlError('SQL_BAD_ARGUMENT', message);
  }
  const hint = names.length > 0 ? suggestion(name, names) : `define it in ${option}`;
  return new SqlError('SQL_BAD_ARGUMENT', `unknown transaction "${name}": ${hint}`);
}

function notSupported(name: string, lacking: readonly number[]): ClusterError {
  const nodes = lacking.map((id) => `node ${id}`).join(', ');
  const message =
    `the transaction "${name}" is not defined on ${nodes}. ` +
    'Call it again when every replica has been upgraded';
  return new ClusterError('VERSION_NOT_SUPPORTED', message);
}
