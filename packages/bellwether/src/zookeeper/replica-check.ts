import type { Consensus } from '@bellwether/cluster/internal';
import { type Coordinator, isDigestReport, ReplicaWatch } from '@bellwether/coordination';
import type { NodeId } from '@bellwether/raft';
import type { Logger } from '../common/log/logger.ts';
import { serverIdOf } from '../common/server-id.ts';
import type { KnownMembers } from '../node/members/known-members.ts';
import type { ServerStats } from './connections/server-stats.ts';
import { SERVER_LIMITS } from './limits.ts';

/**
 * Tells the other nodes what this node's state comes to, and compares it with theirs. A node that a
 * majority contradicts serves nothing until its state is rebuilt from theirs, or stops.
 */
export class ReplicaUpkeep {
  readonly #watch: ReplicaWatch;
  readonly #consensus: Consensus;
  readonly #log: Logger;
  readonly #stats: ServerStats;
  readonly #nowMs: () => number;
  readonly #onFatal: (error: Error) => void;
  #reportedMs: number;
  /** Where the replicas differed when that was reported last. */
  #warnedIndex = 0;
  #isRebuilding = false;

  constructor(
    coordinator: Coordinator,
    consensus: Consensus,
    options: {
      readonly members: KnownMembers;
      readonly log: Logger;
      readonly stats: ServerStats;
      /** Monotonic. */
      readonly nowMs: () => number;
      readonly onFatal: (error: Error) => void;
    },
  ) {
    const { members } = options;
    const voters = (): NodeId[] =>
      members.configs.filter(({ role }) => role === 'voter').map(({ id }) => id);
    this.#watch = new ReplicaWatch(coordinator, voters);
    this.#consensus = consensus;
    this.#log = options.log;
    this.#stats = options.stats;
    this.#nowMs = options.nowMs;
    this.#onFatal = options.onFatal;
    this.#reportedMs = options.nowMs();
  }

  /** Takes another node's report; false when the message is something else. */
  onMessage(from: NodeId, bytes: Uint8Array): boolean {
    if (!isDigestReport(bytes)) return false;
    this.#watch.onReport(from, bytes);
    return true;
  }

  /** The state was replaced. */
  onRestore(): void {
    this.#watch.onRestore();
    this.#isRebuilding = false;
    this.#warnedIndex = 0;
  }

  tick(): void {
    const nowMs = this.#nowMs();
    if (this.#isRebuilding || nowMs - this.#reportedMs < SERVER_LIMITS.digestReportMs) return;
    this.#reportedMs = nowMs;
    const report = this.#watch.report();
    if (report !== undefined) this.#consensus.sendToPeers(report);
    this.#judge();
  }

  #judge(): void {
    const divergence = this.#watch.judge();
    if (divergence === undefined) {
      this.#warnedIndex = 0;
      return;
    }
    const { sameAt, differsAt, differing, verdict } = divergence;
    if (this.#warnedIndex === differsAt && verdict === 'undecided') return;
    this.#warnedIndex = differsAt;
    this.#stats.digestMismatches++;
    const nodes = differing.map(serverIdOf).join(', ');
    const where = `between entry ${sameAt} and entry ${differsAt}`;
    this.#log.event('stateDiffers', 'the state of this node differs from that of others', {
      nodes,
      sameAt,
      differsAt,
    });
    if (verdict === 'undecided') return;
    const reason = `the state differs from that of nodes ${nodes}: they parted ${where}`;
    this.#isRebuilding = this.#consensus.rebuild?.(reason, this.#watch.majorityAgainst()) === true;
    if (this.#isRebuilding) return;
    this.#onFatal(
      new Error(
        `This node's state is not the one that nodes ${nodes} agree on: they parted ${where}. It ` +
          'stops, so that nobody reads what was never written. Started again, it builds its state ' +
          'from its snapshot and log; if it stops again, move its data directory away, so that it is ' +
          'rebuilt from the others, and report it with that directory.',
      ),
    );
  }
}
