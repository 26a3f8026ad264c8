import type { NodeId, Term } from '@bellwether/raft';
import { commandIncarnation, commandOrigin, commandSequence } from '../../shared/command.ts';

interface Origin {
  readonly incarnation: number;
  /** The newest sequence accepted in this term. Commands arrive in order. */
  sequence: number;
}

/**
 * The leader's side of forwarding: deduplicates arriving commands. It remembers only the current
 * term. For earlier terms, either the origin has seen all entries before it sends, or the leader
 * has searched its log (see `PendingCommands`).
 */
export class CommandAdmission {
  readonly #origins = new Map<NodeId, Origin>();
  #term: Term = 0;

  onElected(term: Term): void {
    this.#term = term;
    this.#origins.clear();
  }

  /** True if commands sent for `term` may be accepted. */
  isFor(term: Term): boolean {
    return term === this.#term;
  }

  /** True if this origin's last sequence is known in this term. */
  isKnownOrigin(id: NodeId, incarnation: number): boolean {
    return this.#origins.get(id)?.incarnation === incarnation;
  }

  /**
   * Records that the log of earlier terms holds exactly this origin's commands up to `sequence`.
   */
  meet(id: NodeId, incarnation: number, sequence: number): void {
    this.#origins.set(id, { incarnation, sequence });
  }

  /** Returns true if the command is new, and records it. */
  take(data: Uint8Array): boolean {
    const id = commandOrigin(data);
    const incarnation = commandIncarnation(data);
    const sequence = commandSequence(data);
    const origin = this.#origins.get(id);
    if (origin === undefined || origin.incarnation !== incarnation) {
      this.#origins.set(id, { incarnation, sequence });
      return true;
    }
    if (sequence <= origin.sequence) return false;
    origin.sequence = sequence;
    return true;
  }
}
