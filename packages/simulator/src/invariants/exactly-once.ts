import type { LogIndex, NodeId } from '@bellwether/raft';
import { hashBytes } from '../random.ts';
import { Violation } from './violation.ts';

/** The commands of one incarnation of a node. */
interface Origin {
  readonly name: string;
  /** Hashes of the payloads, by sequence - 1. */
  readonly proposed: number[];
  /** The last command seen in the log. committed <= proposed.length */
  committed: number;
  /** The last command returned to the service that proposed it. acknowledged <= committed */
  acknowledged: number;
  /** Number of commands returned. done <= acknowledged */
  done: number;
  /** Commands up to here may be missing from the log, because their node abandoned them. */
  givenUp: number;
  /** Commands up to here were reported to the service as indeterminate. unknown <= givenUp */
  unknown: number;
  isAlive: boolean;
}

/**
 * Each proposed command is committed exactly once, in proposal order, and returned to the service
 * that proposed it. If its node stops first, or the service is notified that the outcome is
 * unknown, it is committed at most once.
 */
export class ExactlyOnce {
  readonly #origins = new Map<string, Origin>();

  onStarted(nodeId: NodeId, incarnation: number): void {
    const name = nameOf(nodeId, incarnation);
    this.#origins.set(name, {
      name,
      proposed: [],
      committed: 0,
      acknowledged: 0,
      done: 0,
      givenUp: 0,
      unknown: 0,
      isAlive: true,
    });
  }

  onEnded(nodeId: NodeId, incarnation: number): void {
    this.#of(nodeId, incarnation).isAlive = false;
  }

  onProposed(nodeId: NodeId, incarnation: number, sequence: number, payload: Uint8Array): void {
    const { proposed } = this.#of(nodeId, incarnation);
    if (sequence !== proposed.length + 1) throw new Error('sequences are given without a gap');
    proposed.push(hashBytes(payload));
  }

  /** Called when a command is first applied on any node. */
  onCommitted(
    command: {
      readonly nodeId: NodeId;
      readonly incarnation: number;
      readonly sequence: number;
      readonly payload: Uint8Array;
    },
    index: LogIndex,
  ): void {
    const { nodeId, incarnation, sequence, payload } = command;
    const origin = this.#of(nodeId, incarnation);
    const { name, committed, proposed, givenUp } = origin;
    if (sequence <= committed)
      fail(`command ${sequence} of ${name} is duplicated at index ${index}`);
    if (sequence > Math.max(committed, givenUp) + 1) {
      fail(`command ${committed + 1} of ${name} is lost: ${sequence} comes next, at ${index}`);
    }
    if (proposed[sequence - 1] !== hashBytes(payload)) {
      fail(`command ${sequence} of ${name} is not what was proposed, at index ${index}`);
    }
    origin.committed = sequence;
  }

  /** Called when the proposing service sees the command applied. */
  onAcknowledged(nodeId: NodeId, incarnation: number, sequence: number): void {
    const origin = this.#of(nodeId, incarnation);
    const { name, acknowledged, unknown, committed } = origin;
    if (sequence > committed) fail(`${name} got an ack for ${sequence}, which is not committed`);
    if (sequence <= acknowledged) fail(`${name} got an ack for ${sequence} after ${acknowledged}`);
    if (sequence > Math.max(acknowledged, unknown) + 1) {
      fail(`${name} got an ack for ${sequence}, but none for ${acknowledged + 1}`);
    }
    origin.acknowledged = sequence;
    origin.done += 1;
  }

  /** The node abandons its commands without resending them, because a snapshot may contain them. */
  onGivenUp(nodeId: NodeId, incarnation: number, sequence: number): void {
    const origin = this.#of(nodeId, incarnation);
    if (sequence > origin.proposed.length) fail(`${origin.name} never proposed ${sequence}`);
    origin.givenUp = Math.max(origin.givenUp, sequence);
  }

  /** The service is notified that its commands up to `sequence` have an unknown outcome. */
  onOutcomesUnknown(nodeId: NodeId, incarnation: number, sequence: number): void {
    const origin = this.#of(nodeId, incarnation);
    if (sequence > origin.givenUp)
      fail(`${origin.name} got an unknown outcome for ${sequence} without cause`);
    origin.unknown = Math.max(origin.unknown, sequence);
  }

  /** Number of commands by outcome. Indeterminate ones will never be acknowledged. */
  get counts(): { done: number; pending: number; indeterminate: number } {
    const counts = { done: 0, pending: 0, indeterminate: 0 };
    for (const { proposed, acknowledged, done, unknown, isAlive } of this.#origins.values()) {
      const pending = isAlive ? proposed.length - Math.max(acknowledged, unknown) : 0;
      counts.done += done;
      counts.pending += pending;
      counts.indeterminate += proposed.length - done - pending;
    }
    return counts;
  }

  #of(nodeId: NodeId, incarnation: number): Origin {
    const origin = this.#origins.get(nameOf(nodeId, incarnation));
    if (origin !== undefined) return origin;
    return fail(`a command of node ${nodeId}, run ${incarnation}, which never started`);
  }
}

const nameOf = (nodeId: NodeId, incarnation: number): string => `node ${nodeId}/${incarnation}`;

function fail(what: string): never {
  throw new Violation('exactlyOnce', what);
}
