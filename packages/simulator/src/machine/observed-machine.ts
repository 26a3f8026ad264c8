import { isClusterError, type CommandContext } from '@bellwether/cluster';
import type { RestoreSink, StateMachine } from '@bellwether/cluster';
import type { NodeId } from '@bellwether/raft';
import { Violation } from '../invariants/violation.ts';
import type { MachineLog, MachineOutcome } from './machine-log.ts';
import { readOperation } from './operation-frame.ts';
import { withGlobalsOf, type NodeGlobals } from './own-globals.ts';
import { chunksOf, digestOf, restoreInto } from './snapshots.ts';
import { SlowSnapshot } from './slow-snapshot.ts';
import { copyOf } from './values.ts';

/** A state machine with any command type, which only its codec knows. */
type AnyMachine<Query> = StateMachine<unknown, unknown, Query>;

interface ObservedOptions<Query> {
  readonly nodeId: NodeId;
  readonly create: () => AnyMachine<Query>;
  readonly globals: NodeGlobals;
  readonly log: MachineLog;
}

/** One in this many queries is checked for side effects. */
const QUERIES_PER_CHECK = 8;

/**
 * Wraps a user's state machine on one node. Every call runs with that node's clock and random
 * source, and the checks that need no other node are done here.
 */
export class ObservedMachine<Query> implements StateMachine<Uint8Array, unknown, Query> {
  readonly #machine: AnyMachine<Query>;
  readonly #options: ObservedOptions<Query>;
  #queries = 0;
  #slowly: SlowSnapshot | undefined;

  constructor(options: ObservedOptions<Query>) {
    this.#options = options;
    this.#machine = this.#create();
  }

  /** Runs a check on the state. */
  check(check: (machine: AnyMachine<Query>) => void): void {
    this.#within(() => check(this.#machine));
  }

  apply(bytes: Uint8Array, context: CommandContext): unknown {
    const { operation, encoded } = readOperation(bytes);
    const { codec } = this.#machine;
    const kept = encoded.slice();
    return this.#within(() => {
      const command = codec === undefined ? encoded : codec.decode(encoded);
      const note = (outcome: MachineOutcome): void => {
        const { log, nodeId } = this.#options;
        log.onApplied({ context, operation, encoded: kept, outcome, nodeId }, command);
      };
      try {
        const result = this.#machine.apply(command, context);
        this.#slowly?.pull();
        note({ kind: 'done', result: copyOf(result) });
        return result;
      } catch (error) {
        if (isClusterError(error, 'COMMAND_REJECTED')) {
          note({ kind: 'rejected', reason: error.message });
        }
        throw error;
      }
    });
  }

  query(query: Query): unknown {
    this.#queries += 1;
    const isChecked = this.#queries % QUERIES_PER_CHECK === 0;
    const before = isChecked ? this.digest() : '';
    const answer = this.#within(() => copyOf(this.#machine.query?.(query)));
    if (!isChecked || this.digest() === before) return answer;
    throw new Violation('stateMachine.query', 'query() has changed the state');
  }

  /**
   * Takes two snapshots of the same moment, which must be equal: one at once, and one a chunk at a
   * time between commands. Restoring them must also reproduce the state.
   */
  snapshot(): Iterable<Uint8Array> {
    const atOnce = this.#within(() => chunksOf(this.#machine));
    this.#checkRestored(atOnce);
    this.#slowly = this.#within(() => new SlowSnapshot(this.#machine.snapshot(), atOnce));
    return atOnce;
  }

  restore(): RestoreSink {
    this.#slowly = undefined;
    const sink = this.#within(() => this.#machine.restore());
    return {
      write: (chunk) => this.#within(() => sink.write(chunk)),
      end: () => this.#within(() => sink.end()),
    };
  }

  digest(): string {
    return this.#within(() => digestOf(this.#machine));
  }

  #create(): AnyMachine<Query> {
    return this.#within(() => this.#options.create());
  }

  #checkRestored(chunks: readonly Uint8Array[]): void {
    const other = this.#create();
    this.#within(() => restoreInto(other, chunks));
    if (this.#within(() => digestOf(other)) === this.digest()) return;
    const what =
      'restoring a snapshot gives a different state (by digest(), or by its own snapshot)';
    throw new Violation('stateMachine.restore', what);
  }

  #within<T>(work: () => T): T {
    return withGlobalsOf(this.#options.globals, work);
  }
}
