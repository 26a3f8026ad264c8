import type { LogIndex } from '@bellwether/raft';
import type { ToConsensus } from '../../shared/messages.ts';
import { SnapshotFailure, type Service } from '../../shared/service.ts';

/** Takes a service's snapshot chunk by chunk, as the consensus asks for them. */
export class SnapshotSteps {
  readonly #post: (message: ToConsensus) => void;
  #id = 0;
  #chunks: Iterator<Uint8Array> | undefined;

  constructor(post: (message: ToConsensus) => void) {
    this.#post = post;
  }

  begin(service: Service, id: number, index: LogIndex): void {
    this.#id = id;
    this.#step(() => {
      this.#chunks = service.beginSnapshot();
      this.#post({ type: 'snapshotBegan', id, index });
    });
  }

  next(): void {
    this.#step(() => {
      const next = this.#chunks?.next();
      const chunk = next === undefined || next.done === true ? undefined : next.value;
      this.#post({ type: 'snapshotChunk', chunk });
    });
  }

  abandon(): void {
    this.#chunks = undefined;
  }

  #step(step: () => void): void {
    try {
      step();
    } catch (error) {
      if (!(error instanceof SnapshotFailure)) throw error;
      this.abandon();
      this.#post({ type: 'snapshotFailed', id: this.#id, reason: error.message });
    }
  }
}
