import { type Coordinator, ReplicaWatch } from '@bellwether/coordination';
import type { NodeId } from '@bellwether/raft';
import { serverIdOf } from '../common/server-id.ts';
import { MessageKind } from '../node/peer-messages.ts';
import type { Replica } from '../node/replica.ts';
import { type ReplicaOptions } from '../node/replica.ts';
import type { ServerStats } from './connections/server-stats.ts';
import { SERVER_LIMITS } from './limits.ts';

/**
 * Sends this node's state digest to its peers, and compares it with theirs. A node that a majority
 * contradicts serves nothing until its state is rebuilt from theirs; without self-repair it stops.
 */
export class ReplicaCheck {
  readonly #watch: ReplicaWatch;
  readonly #options: ReplicaOptions;
  readonly #members: Replica['members'];
  readonly #stats: ServerStats;
  #reportedMs: number;
  /** The index of the last divergence that was logged. */
  #warnedIndex = 0;
  #isRebuilding = false;

  constructor({ options, members, messages }: Replica, tree: Coordinator, stats: ServerStats) {
    const voters = (): readonly NodeId[] =>
      members.configs.filter(({ role }) => role === 'voter').map(({ id }) => id);
    this.#watch = new ReplicaWatch(tree, voters);
    this.#options = options;
    this.#members = members;
    this.#stats = stats;
    this.#reportedMs = options.nowMs();
    messages.on(MessageKind.digestReport, (from, message) => this.#watch.onReport(from, message));
  }

  onRestore(): void {
    this.#watch.onRestore();
    this.#isRebuilding = false;
    this.#warnedIndex = 0;
  }

  tick(): void {
    const nowMs = this.#options.nowMs();
    if (this.#isRebuilding || nowMs - this.#reportedMs < SERVER_LIMITS.digestReportMs) return;
    this.#reportedMs = nowMs;
    const report = this.#watch.report();
    // Only the voters' digests decide, so learners do not compare with each other.
    if (report !== undefined) this.#options.consensus.sendToPeers(report, 'routine');
    this.#watch.keepOnly(this.#members.configs.map(({ id }) => id));
    this.#compare();
  }

  #compare(): void {
    const { consensus, log, onFatal } = this.#options;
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
    const fields = { nodes, sameAt, differsAt };
    log.event('stateDiffers', 'the state of this node differs from that of others', fields);
    if (verdict === 'undecided') return;
    const where = `between entry ${sameAt} and entry ${differsAt}`;
    const reason = `the state differs from that of nodes ${nodes}: they diverged ${where}`;
    this.#isRebuilding = consensus.rebuild?.(reason, this.#watch.majorityAgainst()) === true;
    if (this.#isRebuilding) return;
    onFatal(
      new Error(
        `This node's state is not the one that nodes ${nodes} agree on: they diverged ${where}. ` +
          'The node stops, so that no client reads wrong data. After a restart it rebuilds its ' +
          'state from its snapshot and log. If it stops again, move its data directory away so ' +
          'that it is rebuilt from the others, and report the problem with that directory.',
      ),
    );
  }
}
