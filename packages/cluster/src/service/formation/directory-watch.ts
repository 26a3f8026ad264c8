import { NO_NODE } from '@bellwether/raft';
import { lockHolder } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { allVoters } from '../../shared/membership/members.ts';
import type { NodeStatus } from '../../shared/service.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { findStoredReplicas, ifReadable, storedMembershipOf, votesIn } from './stored-replicas.ts';

/** Watches the `dataDir` of a running node for the directory of a voter that has stopped. */
export class DirectoryWatch {
  readonly #dataDir: string;
  readonly #path: string;
  #hasReported = false;
  #checkedMs = -Infinity;
  #neededMs: number | undefined;

  /** @param path the node's own directory */
  constructor(dataDir: string, path: string) {
    this.#dataDir = dataDir;
    this.#path = path;
  }

  /** Returns NO_MAJORITY, once, if this replica should run on a voter's directory instead. */
  check(status: NodeStatus, nowMs: number): ClusterError | undefined {
    if (this.#hasReported || nowMs - this.#checkedMs < FORMATION_LIMITS.watchMs) return undefined;
    this.#checkedMs = nowMs;
    const problem = ifReadable(() => this.#unusedVoter(status, nowMs));
    this.#hasReported = problem !== undefined;
    return problem;
  }

  #unusedVoter({ raft, leadership }: NodeStatus, nowMs: number): ClusterError | undefined {
    const all = allVoters(raft.membership);
    if (leadership.leaderId !== NO_NODE || all.includes(raft.id)) this.#neededMs = nowMs;
    this.#neededMs ??= nowMs;
    // A supervisor may be restarting the voter.
    if (nowMs - this.#neededMs < FORMATION_LIMITS.giveUpMs) return undefined;
    this.#neededMs = nowMs;
    const stored = findStoredReplicas(this.#dataDir);
    const own = stored.find(({ path }) => path === this.#path);
    const unused = stored
      .filter((it) => it !== own && it.clusterId === own?.clusterId)
      .filter(({ record }) => all.length === 0 || all.some((id) => id === record?.id))
      .find((it) => lockHolder(it.path) === undefined && votesIn(storedMembershipOf(it), it));
    if (unused === undefined) return undefined;
    const message =
      `the voter in ${unused.path} has stopped without handing over, so this replica must ` +
      'start again, and open that directory';
    return new ClusterError('NO_MAJORITY', message);
  }
}
