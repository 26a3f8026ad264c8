/* Whether this replica can serve one of the application's groups, and what to do if it cannot. */
import { realTime } from '@bellwether/basics';
import {
  allVoters,
  type AnyGroup,
  diskOutageOf,
  FORMATION_LIMITS,
  missingCopyOf,
  type NodeStatus,
} from '@bellwether/cluster/internal';
import { NO_NODE } from '@bellwether/raft';
import type { GroupNode } from './group-node.ts';

/** A group with too few copies gives the replicas that start with this one this long to open it. */
const FELLOWS_MS = 3_000;

/** Watches this replica of one group. */
export class GroupStanding {
  readonly #node: GroupNode;
  readonly #name: string;
  readonly #cluster: AnyGroup;
  readonly #startedMs = realTime.nowMs();
  #leaderlessSinceMs: number | undefined;

  constructor(node: GroupNode, name: string, cluster: AnyGroup) {
    this.#node = node;
    this.#name = name;
    this.#cluster = cluster;
    cluster.on('leadership', ({ isServing }) => {
      if (isServing) this.#leaderlessSinceMs = undefined;
      else this.#leaderlessSinceMs ??= realTime.nowMs();
    });
  }

  /** The voters that writes need: those for `minCopies`, unless a new cluster has fewer itself. */
  get votersMin(): number {
    const { keeper, voters } = this.#node;
    const ofCluster = keeper.node.consensus.status.raft.membership.voters.length;
    return Math.min(voters.forCopies, Math.max(voters.wanted, ofCluster));
  }

  /** Why the group cannot be opened yet. It completes a sentence about the group. */
  get obstacle(): string | undefined {
    const { status, leadership } = this.#cluster;
    const { voters, votersOutgoing } = status.raft.membership;
    if (leadership.leaderId === NO_NODE) return this.#leaderlessText(status);
    if (!leadership.isServing || status.lacksCopy === true || votersOutgoing.length > 0) {
      return 'is being copied to this replica';
    }
    const isEarly = realTime.nowMs() - this.#startedMs < FELLOWS_MS;
    return voters.length < this.votersMin && isEarly ? 'is waiting for other replicas' : undefined;
  }

  /** Why the open group cannot serve. A failover is too short to count. */
  get problem(): string | undefined {
    const { status, leadership } = this.#cluster;
    const repair = missingCopyOf(status);
    if (repair !== undefined) return `is being repaired: ${repair}`;
    const ofDisks = diskOutageOf(this.#node.keeper.node.consensus.status) ?? diskOutageOf(status);
    if (ofDisks !== undefined) return `cannot serve: ${ofDisks}`;
    if (leadership.isServing) return undefined;
    const leaderlessMs = realTime.nowMs() - (this.#leaderlessSinceMs ??= realTime.nowMs());
    return leaderlessMs < FORMATION_LIMITS.leaderlessMs ? undefined : this.#leaderlessText(status);
  }

  #leaderlessText({ raft, peers }: NodeStatus): string {
    const { catalogue, node } = this.#node.keeper;
    const voters = allVoters(raft.membership);
    // A replica that has never joined the group knows only its creator.
    const creators = catalogue.groups.get(this.#name)?.founders.map(({ id }) => id) ?? [];
    const missing = (voters.length > 0 ? voters : creators)
      .filter((id) => id !== raft.id && !peers.some((it) => it.nodeId === id && it.connected))
      .map((id) => {
        const peer = node.consensus.status.peers.find((it) => it.nodeId === id);
        if (peer === undefined) return `node ${id} has left the cluster`;
        if (!peer.connected) return `${peer.address} is down or cut off`;
        return `${peer.address} ${voters.length > 0 ? 'runs without opening it' : 'created it'}`;
      });
    if (missing.length === 0) return 'has no leader, although its voters run: see their logs';
    return (
      `has no leader (${missing.join(', ')}). Reconnect the replicas that last had it, or start ` +
      'them with their data directories and a release that opens it; in a shared dataDir, one ' +
      'process for each folder. If their data is gone for good, see ' +
      'docs/operating/recovery.md#in-an-application'
    );
  }
}
