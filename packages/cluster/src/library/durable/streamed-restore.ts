import { SnapshotPieces } from '../embedding/snapshot-frames.ts';
import type { DurableStateMachine } from '../../shared/state-machine.ts';

/** Feeds a snapshot's pieces to a durable state machine's `restore`, at the pace that it reads. */
export class StreamedRestore {
  readonly #pieces: SnapshotPieces;
  /** Resolves when `restore` has ended, with its error if it threw. */
  readonly #outcome: Promise<{ readonly error: unknown } | undefined>;
  #chunk: Uint8Array | undefined;
  #phase: 'feeding' | 'complete' | 'abandoned' = 'feeding';
  #isReading = true;
  #onWritten = (): void => undefined;
  #onRead = (): void => undefined;

  /** @param onVersion receives the version that the snapshot needs, before the first chunk */
  constructor(
    machine: Pick<DurableStateMachine, 'restore'>,
    directory: string,
    onVersion: (version: number) => void,
  ) {
    const sink = { write: (chunk: Uint8Array) => (this.#chunk = chunk), end: () => undefined };
    this.#pieces = new SnapshotPieces(sink, onVersion);
    this.#outcome = this.#run(machine, directory);
  }

  /**
   * Resolves when the state machine is ready for more. If it has failed, `end` reports that.
   *
   * @throws the errors of `onVersion`, or of a header in an unknown format
   */
  async write(piece: Uint8Array): Promise<void> {
    this.#pieces.write(piece);
    if (this.#chunk === undefined || !this.#isReading) return;
    await new Promise<void>((resolve) => {
      this.#onRead = resolve;
      this.#onWritten();
    });
  }

  /** @throws the error of `restore` */
  async end(): Promise<void> {
    this.#pieces.end();
    const failure = await this.#finish('complete');
    if (failure !== undefined) throw failure.error;
  }

  /** Resolves when the state machine no longer writes to the directory. */
  async abandon(): Promise<void> {
    await this.#finish('abandoned');
  }

  #finish(phase: 'complete' | 'abandoned') {
    if (this.#phase === 'feeding') this.#phase = phase;
    this.#onWritten();
    return this.#outcome;
  }

  async #run(machine: Pick<DurableStateMachine, 'restore'>, directory: string) {
    try {
      await machine.restore(this.#chunks(), directory);
      return undefined;
    } catch (error) {
      return { error };
    } finally {
      this.#isReading = false;
      this.#onRead();
    }
  }

  async *#chunks(): AsyncGenerator<Uint8Array> {
    for (;;) {
      if (this.#phase === 'abandoned') throw new Error('the restore was abandoned');
      const chunk = this.#chunk;
      this.#chunk = undefined;
      if (chunk !== undefined) {
        this.#onRead();
        yield chunk;
      } else if (this.#phase === 'complete') return;
      else await new Promise<void>((resolve) => (this.#onWritten = resolve));
    }
  }
}
