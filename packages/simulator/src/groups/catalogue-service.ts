import { Catalogue, type CommittedBatch } from '@bellwether/cluster/internal';
import type { LogIndex, RequestId } from '@bellwether/raft';
import { Register } from '../services/register.ts';

const JSON_START = '{'.charCodeAt(0);

/** A register that also keeps the catalogue of groups, as a server does beside its tree. */
export class CatalogueService extends Register {
  readonly catalogue = new Catalogue();
  /** The first chunk of a snapshot is the catalogue. */
  #isAtFirstChunk = false;
  #appliedIndex: LogIndex = 0;
  #barrier: { requestId: RequestId; index: LogIndex; onPassed: () => void } | undefined;

  /** Calls back once the catalogue is as current as that read index. */
  afterRead(requestId: RequestId, onPassed: () => void): void {
    this.#barrier = { requestId, index: Infinity, onPassed };
  }

  override digest(): string {
    // The order of a record's fields depends on whether it has been restored from a snapshot.
    const records = [...this.catalogue.groups.values()].map((record) =>
      Object.entries(record)
        .filter(([, value]) => value !== undefined)
        .sort(([one], [other]) => (one < other ? -1 : 1)),
    );
    return `${super.digest()}:${this.catalogue.newest}:${JSON.stringify(records)}`;
  }

  override onCommitted(batch: CommittedBatch): void {
    super.onCommitted(batch);
    this.#onApplied(batch.index);
  }

  override onReadIndex(requestId: RequestId, index: LogIndex): void {
    if (this.#barrier?.requestId !== requestId) return;
    this.#barrier.index = index;
    this.#onApplied(this.#appliedIndex);
  }

  override beginSnapshot(): Iterator<Uint8Array> {
    const catalogue = Buffer.concat([...this.catalogue.snapshot()]);
    const register = super.beginSnapshot();
    return [catalogue, ...{ [Symbol.iterator]: () => register }].values();
  }

  override onRestoreBegin(): void {
    super.onRestoreBegin();
    this.#isAtFirstChunk = true;
  }

  override onRestoreChunk(chunk: Uint8Array): void {
    if (!this.#isAtFirstChunk) return super.onRestoreChunk(chunk);
    this.#isAtFirstChunk = false;
    const sink = this.catalogue.restore();
    sink.write(chunk);
    sink.end();
  }

  override onRestoreEnd(appliedIndex: LogIndex): void {
    super.onRestoreEnd(appliedIndex);
    this.#onApplied(appliedIndex);
  }

  protected override onCommand(payload: Uint8Array): void {
    if (payload[0] === JSON_START) this.catalogue.apply(this.catalogue.codec.decode(payload));
  }

  #onApplied(index: LogIndex): void {
    this.#appliedIndex = index;
    const barrier = this.#barrier;
    if (barrier === undefined || index < barrier.index) return;
    this.#barrier = undefined;
    barrier.onPassed();
  }
}
