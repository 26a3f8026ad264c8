import { Summary } from '@bellwether/basics';
import type { CommittedBatch } from '@bellwether/cluster/internal';
import { bodyOfRequest, sessionOfRequest } from '@bellwether/coordination';
import { OpCode } from '@bellwether/protocol';
import { Namespaces } from './namespaces.ts';

/** Before the first change of a transaction: type, done, error. */
const MULTI_HEADER_BYTES = 9;
/** The offset of the op code in a request's command, after type, session and owner. */
const OP_CODE_AT = 16;

/** The server's counters that change during a round. */
interface Inputs {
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
 * A round applies one batch of entries and answers the requests that waited for them. It is
 * measured as a whole, mostly from existing counters, so there is no cost per entry.
 */
export class Rounds {
  readonly ms = new Summary();
  readonly entries = new Summary();
  /** An entry's share of its round's duration. */
  readonly entryMs = new Summary();
  /** The round's duration, weighted by this node's writes and by other nodes' writes. */
  readonly ownMs = new Summary();
  readonly othersMs = new Summary();
  /** The time since the leader stamped the last applied entry. */
  readonly ageMs = new Summary();
  /**
   * At the start of the round: outstanding requests, the writes among them, and the clients that
   * have any.
   */
  readonly requestsWaiting = new Summary();
  readonly writesWaiting = new Summary();
  readonly clientsWaiting = new Summary();
  /** Waiting reads that were answered, and clients left without outstanding requests. */
  readonly readsAnswered = new Summary();
  readonly clientsDone = new Summary();
  /** A session close's share of its round's duration. */
  readonly closingMs = new Summary();
  /** The sizes of writes. The last write of a round stands for all of them. */
  readonly bytesWritten = new Namespaces();
  #commits = 0;
  #reads = 0;
  #closed = 0;
  #writes = 0;
  #clients = 0;

  begin({ stats, order, own }: Inputs): void {
    this.#commits = stats.commits;
    this.#reads = stats.readLatencyMs.count;
    this.#closed = stats.sessionsClosed;
    this.#writes = own.size;
    this.#clients = order.waitingConnections;
    this.requestsWaiting.add(order.outstanding);
    this.writesWaiting.add(this.#writes);
    this.clientsWaiting.add(this.#clients);
  }

  /** @param batch positioned at its last entry */
  end({ stats, order, own }: Inputs, batch: CommittedBatch, wallMs: number): void {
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

/** Undefined for a malformed request: every node applies it, and a metric must not crash them. */
function bodyStart(command: Uint8Array): number | undefined {
  try {
    return bodyOfRequest(command).offset;
  } catch {
    return undefined;
  }
}
