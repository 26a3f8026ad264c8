import { JuteReader } from '@bellwether/protocol';
import { REPLACEMENT_ZXID_MAX, ZNODES_MAX } from './limits.ts';
import { Step } from './replacement-steps.ts';
import { SnapshotError } from './snapshot-error.ts';
import { SnapshotReader } from './snapshot-reader.ts';
import type { Tree } from './tree.ts';

export type StepResult =
  | { readonly kind: 'taken' }
  | { readonly kind: 'replaced'; readonly zxid: number; readonly sessionsEnded: number }
  /** The replacement was abandoned, superseded, or cancelled by a membership change. */
  | { readonly kind: 'void' }
  | { readonly kind: 'malformed'; readonly why: string };

/** Swaps the live tree for a new one. */
type Replace = (tree: Tree, zxidMin: number) => StepResult;

interface Staged {
  readonly id: number;
  readonly reader: SnapshotReader;
  readonly steps: Uint8Array[];
}

const TAKEN: StepResult = { kind: 'taken' };

/**
 * Stages a tree that arrives through the log in pieces, until one entry swaps it with the live
 * tree. The staged part is replicated state: snapshots include its steps, so a node that restarts
 * or catches up in the meantime arrives at the same tree.
 */
export class Replacement {
  /** Called for each step applied from the log. */
  onStep: (id: number, result: StepResult) => void = () => undefined;
  readonly #replace: Replace;
  #staged: Staged | undefined;

  constructor(replace: Replace) {
    this.#replace = replace;
  }

  /** The id of the replacement in progress. */
  get id(): number | undefined {
    return this.#staged?.id;
  }

  get heapBytes(): number {
    return this.#staged?.reader.tree.heapBytes ?? 0;
  }

  /** Its commands so far. */
  get steps(): readonly Uint8Array[] {
    return this.#staged?.steps ?? [];
  }

  /** Applies a log entry's command. Throws ProtocolError, changing nothing, if it is truncated. */
  apply(command: Uint8Array): undefined {
    const reader = new JuteReader(command, 1);
    reader.readByte();
    this.onStep(reader.readLong(), this.take(command));
  }

  /** Applies a step without calling `onStep`, as for steps in a snapshot. */
  take(command: Uint8Array): StepResult {
    try {
      return this.#step(new Uint8Array(command));
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      this.drop();
      return { kind: 'malformed', why: error.message };
    }
  }

  drop(): void {
    this.#staged = undefined;
  }

  #step(command: Uint8Array): StepResult {
    const reader = new JuteReader(command, 1);
    const step = reader.readByte();
    const id = reader.readLong();
    if (step === Step.begin) {
      // The newer replacement wins, because the sender of the older one may be dead.
      this.#staged = { id, reader: new SnapshotReader(), steps: [command] };
      return TAKEN;
    }
    const staged = this.#staged;
    if (staged?.id !== id) return { kind: 'void' };
    if (step === Step.commit) return this.#commit(staged.reader, reader.readLong());
    if (step !== Step.piece) {
      this.drop();
      return { kind: 'void' };
    }
    staged.reader.add(reader.readRaw(reader.remaining));
    if (staged.reader.tree.znodes.size > ZNODES_MAX) {
      throw new SnapshotError('malformed', `it has more than ${ZNODES_MAX} znodes`);
    }
    staged.steps.push(command);
    return TAKEN;
  }

  #commit(reader: SnapshotReader, zxidMin: number): StepResult {
    const { tree, sessions } = reader;
    reader.finish();
    if (sessions.size + tree.ephemeralCount > 0) {
      throw new SnapshotError('malformed', 'it has sessions or ephemerals');
    }
    if (zxidMin > REPLACEMENT_ZXID_MAX) {
      throw new SnapshotError('malformed', 'its zxids are too high');
    }
    tree.addSystemZnodes();
    // The stored usage included ephemerals, which are gone.
    tree.quotas.recountAll();
    this.drop();
    return this.#replace(tree, zxidMin);
  }
}
