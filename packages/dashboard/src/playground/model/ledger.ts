import type { CommittedBatch } from '@bellwether/cluster/internal';
import type { LogIndex } from '@bellwether/raft';
import type { SimulatedService } from '@bellwether/simulator/parts';

const decoder = new TextDecoder();
const encoder = new TextEncoder();

/**
 * The playground's state machine: a set of writes. Clients retry writes with an unknown outcome, so
 * the same write may be applied twice.
 */
export class Ledger implements SimulatedService {
  readonly #onApplied: (ledger: Ledger) => void;
  readonly #writes = new Set<string>();
  #appliedIndex: LogIndex = 0;
  #restored = '';

  constructor(onApplied: (ledger: Ledger) => void) {
    this.#onApplied = onApplied;
  }

  has(write: string): boolean {
    return this.#writes.has(write);
  }

  digest(): string {
    return `${this.#appliedIndex}:${this.#text()}`;
  }

  onCommitted(batch: CommittedBatch): void {
    while (batch.next()) {
      this.#appliedIndex = batch.index;
      if (batch.kind === 'command') this.#writes.add(decoder.decode(batch.payload));
    }
    this.#onApplied(this);
  }

  *beginSnapshot(): Iterator<Uint8Array> {
    yield encoder.encode(this.#text());
  }

  onRestoreBegin(): void {
    this.#writes.clear();
    this.#restored = '';
  }

  onRestoreChunk(chunk: Uint8Array): void {
    this.#restored += decoder.decode(chunk);
  }

  onRestoreEnd(appliedIndex: LogIndex): void {
    for (const write of this.#restored.split(' ')) this.#writes.add(write);
    this.#appliedIndex = appliedIndex;
    this.#onApplied(this);
  }

  onFatal(error: Error): void {
    throw error;
  }

  onLeadership(): void {}
  onReadIndex(): void {}
  onMembersOutcome(): void {}
  onMessage(): void {}
  onOutcomesUnknown(): void {}

  #text(): string {
    return [...this.#writes].join(' ');
  }
}
