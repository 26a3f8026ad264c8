import { clearTimer, setTimer, type Timer } from '@bellwether/basics';
import { ClusterError } from '../../shared/errors.ts';
import { hasLeft } from '../../service/formation/standing.ts';
import { participants, type Member } from '../../shared/membership/members.ts';
import { FIRST_VERSION, versionOf } from '../../shared/membership/self-report.ts';
import type { Consensus, NodeStatus } from '../../shared/service.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import type { Machine } from './machine.ts';
import type { Proposals } from './proposals.ts';
import { forgotten, type Forget, type Waiter } from '../../service/waiter.ts';

/** Members that have not left, and former members that still receive the log. */
export function replicasOf(status: NodeStatus): readonly Member[] {
  const { members, raft } = status;
  if (members === undefined) return [];
  const replicating = participants(raft.membership);
  const present = members.members.filter((member) => !hasLeft(member, status));
  return [...present, ...members.leaving.filter(({ id }) => replicating.has(id))];
}

/** The lowest state machine version among the members; 1 until this node has joined. */
export function lowestVersion(status: NodeStatus): number {
  const versions = replicasOf(status).map(versionOf);
  return versions.length === 0 ? FIRST_VERSION : Math.min(...versions);
}

type Versions = Pick<Machine<never, never, never, never>, 'version' | 'mustWaitFor'>;

interface Queued<Result> {
  readonly bytes: Uint8Array;
  readonly version: number;
  readonly waiter: Waiter<Result>;
  forget: Forget;
}

/**
 * Rejects commands that some member's state machine is too old for.
 *
 * Nodes that have just started need time to report their versions. Until then such a command is
 * queued instead, as are the commands after it, to preserve their order.
 */
export class VersionGate<Result> {
  readonly #machine: Versions;
  readonly #consensus: Pick<Consensus, 'status'>;
  readonly #proposals: Proposals<Result>;
  readonly #queue = new Set<Queued<Result>>();
  #phase: 'leaderless' | 'reporting' | 'reported';
  #timer: Timer;
  readonly #holds = new Set<object>();

  constructor(
    machine: Versions,
    consensus: Pick<Consensus, 'status'>,
    proposals: Proposals<Result>,
  ) {
    this.#machine = machine;
    this.#consensus = consensus;
    this.#proposals = proposals;
    this.#phase = machine.version === FIRST_VERSION ? 'reported' : 'leaderless';
  }

  propose(bytes: Uint8Array, version: number, waiter: Waiter<Result>): Forget {
    if (this.#queue.size === 0 && this.#isDecided(version)) {
      return this.#decide(bytes, version, waiter);
    }
    if (!this.#proposals.reserve(bytes, waiter)) return forgotten;
    const queued: Queued<Result> = { bytes, version, waiter, forget: () => this.#remove(queued) };
    this.#queue.add(queued);
    return () => queued.forget();
  }

  /** Queues all commands until the returned function is called. */
  hold(): () => void {
    const hold = {};
    this.#holds.add(hold);
    return () => {
      this.#holds.delete(hold);
      this.onStatus();
    };
  }

  /** A leader is serving, so the members can report their versions. */
  onServing(): void {
    if (this.#phase !== 'leaderless') return;
    this.#phase = 'reporting';
    this.#timer = setTimer(() => {
      this.#phase = 'reported';
      this.onStatus();
    }, EMBEDDING_LIMITS.versionReportMsMax);
  }

  onStatus(): void {
    for (const queued of this.#queue) {
      if (!this.#isDecided(queued.version)) return;
      this.#remove(queued);
      queued.forget = this.#decide(queued.bytes, queued.version, queued.waiter);
    }
  }

  /** Rejects the queued commands, which were never proposed. */
  end(failure: ClusterError): void {
    clearTimer(this.#timer);
    this.#phase = 'reported';
    for (const queued of this.#queue) {
      this.#remove(queued);
      queued.waiter.reject(failure);
    }
  }

  #isDecided(version: number): boolean {
    return this.#holds.size === 0 && (this.#phase === 'reported' || this.#isSupported(version));
  }

  #isSupported(version: number): boolean {
    if (version === FIRST_VERSION) return true;
    const replicas = replicasOf(this.#consensus.status);
    return replicas.length > 0 && !replicas.some((member) => this.#isBehind(member, version));
  }

  #isBehind(member: Member, version: number): boolean {
    const phase = this.#phase === 'reported' ? 'reported' : 'reporting';
    return versionOf(member) < version && this.#machine.mustWaitFor(member.id, version, phase);
  }

  #decide(bytes: Uint8Array, version: number, waiter: Waiter<Result>): Forget {
    if (this.#isSupported(version)) return this.#proposals.add(bytes, waiter);
    const behind = replicasOf(this.#consensus.status)
      .filter((member) => this.#isBehind(member, version))
      .map((member) => `node ${member.id} has version ${versionOf(member)}`);
    const message =
      `the command needs version ${version} of the state machine, but ${behind.join(', ')}. ` +
      'Propose it again when every member has been upgraded and has joined';
    waiter.reject(new ClusterError('VERSION_NOT_SUPPORTED', message));
    return forgotten;
  }

  #remove(queued: Queued<Result>): void {
    if (this.#queue.delete(queued)) this.#proposals.release(queued.bytes);
  }
}
