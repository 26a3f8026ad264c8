import { Summary } from '@bellwether/basics';
import type { CommittedBatch } from '@bellwether/cluster/internal';
import { bodyOfRequest, sessionOfRequest } from '@bellwether/coordination';
import { OpCode } from '@bellwether/protocol';
import { Namespaces } from './namespaces.ts';

/** Before the first change of a transaction: type, done, error. */
const MULTI_HEADER_BYTES = 9;
/** Where a request's command has its op code: behind type, session and owner. */
const OP_CODE_AT = 16;

/** The counters of the server that a round moves. */
interface Surroundings {
  readonly stats: {
    readonly commits: number;
    readonly sessionsClosed: number;
    readonly readLatencyMs: { readonly count: number };
    readonly turnMs: number;
    readonly turnEndMs: number;
  };
  readonly order: { readonly outstanding: number; readonly waitingConnections: number };
  readonly own: { readonly size: number };
}

/**
 * A round applies the entries that have come together, and answers who waited for them. It is measured as a whole,
 * mostly by how far the counters have moved that are kept anyway: an entry costs nothing more.
 */
export class Rounds {
  readonly ms = new Summary();
  readonly entries = new Summary();
  /** The part of an entry in the time of its round. */
  readonly entryMs = new Summary();
  /** How long the round took for writes of this node's clients, and for others'. */
  readonly ownMs = new Summary();
  readonly othersMs = new Summary();
  /** Since the leader has stamped what was applied last. */
  readonly ageMs = new Summary();
  /** What waited when the round began: requests, the writes among them, and clients that have any. */
  readonly requestsWaiting = new Summary();
  readonly writesWaiting = new Summary();
  readonly clientsWaiting = new Summary();
  /** Reads that had waited, and clients that wait for nothing any more. */
  readonly readsAnswered = new Summary();
  readonly clientsDone = new Summary();
  /** The part of the end of a session in the time of its round. */
  readonly closingMs = new Summary();
  /** Bytes of writes; the newest of a round stands for all of it. */
  readonly bytesWritten = new Namespaces();
  #commits = 0;
  #reads = 0;
  #closed = 0;
  #writes = 0;
  #clients = 0;

  begin({ stats, order, own }: Surroundings): void {
    this.#commits = stats.commits;
    this.#reads = stats.readLatencyMs.count;
    this.#closed = stats.sessionsClosed;
    this.#writes = own.size;
    this.#clients = order.waitingConnections;
    this.requestsWaiting.add(order.outstanding);
    this.writesWaiting.add(this.#writes);
    this.clientsWaiting.add(this.#clients);
  }

  /** @param batch stands at its last entry */
  end({ stats, order, own }: Surroundings, batch: CommittedBatch, wallMs: number): void {
    const ms = stats.turnEndMs - stats.turnMs;
    const entries = stats.commits - this.#commits;
    this.ms.add(ms);
    this.entries.add(entries);
    this.clientsDone.add(Math.max(0, this.#clients - order.waitingConnections));
    this.readsAnswered.add(stats.readLatencyMs.count - this.#reads);
    if (entries === 0) return;
    this.entryMs.add(ms / entries, entries);
    this.ageMs.add(Math.max(0, wallMs - batch.timeMs));
    const ownEntries = Math.min(entries, this.#writes - own.size);
    if (ownEntries > 0) this.ownMs.add(ms, ownEntries);
    if (ownEntries < entries) this.othersMs.add(ms, entries - ownEntries);
    const closed = stats.sessionsClosed - this.#closed;
    if (closed > 0) this.closingMs.add(ms / entries, closed);
    if (batch.kind === 'command') this.#measureWrite(batch.payload, entries);
  }

  #measureWrite(command: Uint8Array, count: number): void {
    if (sessionOfRequest(command) === 0) return;
    const offset = bodyStart(command);
    if (offset === undefined) return;
    const isMulti = command[OP_CODE_AT] === OpCode.multi;
    const start = isMulti ? offset + MULTI_HEADER_BYTES : offset;
    this.bytesWritten.add(command, start, command.length, count);
  }
}

/** undefined for what is no whole request: every node applies it, and none may end for the sake of a metric. */
function bodyStart(command: Uint8Array): number | undefined {
  try {
    return bodyOfRequest(command).offset;
  } catch {
    return undefined;
  }
}
