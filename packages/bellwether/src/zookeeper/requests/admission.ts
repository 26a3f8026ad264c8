import {
  type Coordinator,
  ephemeralCountOf,
  failedResults,
  type Growth,
  growthBound,
  growthOf,
  type Outcome,
  sessionBytes,
  sessionOfRequest,
  treeBytes,
  treeHeapBytes,
} from '@bellwether/coordination';
import { ErrorCode, type JuteWriter, OpCode } from '@bellwether/protocol';
import type { Replica } from '../../node/replica.ts';
import type { GroupAccount } from '../../node/resources/group-account.ts';
import type { NodeResources } from '../../node/resources/node-resources.ts';
import { ownerOf, parseRoomQuery, purposeOf } from '../../objects/layout.ts';
import type { Connection } from '../connections/connection.ts';
import type { WaitingRequest } from '../connections/waiting-request.ts';
import { SERVER_LIMITS } from '../limits.ts';
import { ObjectHeadroom } from './object-headroom.ts';
import { reserveShareOf } from './reserve-shares.ts';

/** A write is admitted unparsed if its bound is this small, and within this share of the room. */
const UNPARSED = { bytesMax: 2 ** 20, shareMax: 1 / 16 } as const;

/**
 * Decides whether the node has memory for a write, a watch or a session. A refused write is never
 * proposed, so the log means the same on every node, in every release and on every replay.
 */
export class Admission {
  readonly #coordinator: Coordinator;
  readonly #replica: Replica;
  readonly #resources: NodeResources;
  readonly #account: GroupAccount;
  readonly #headroom: ObjectHeadroom;

  constructor(coordinator: Coordinator, replica: Replica) {
    this.#coordinator = coordinator;
    this.#replica = replica;
    this.#resources = replica.resources;
    this.#account = replica.account;
    this.#headroom = new ObjectHeadroom(coordinator, replica.options.nowMs);
  }

  /** Books the write's growth until `settle`, or returns the outcome that refuses it. */
  admitWrite(
    connection: Connection,
    request: WaitingRequest,
    command: JuteWriter,
  ): Outcome | undefined {
    const { room } = this.#account;
    const { pending } = this.#resources.usage;
    const { opCode } = request;
    const bound = growthBound(opCode, command.length, connection.credentials.authenticatedBytes);
    if (bound <= UNPARSED.bytesMax && pending + bound <= room * UNPARSED.shareMax) {
      return this.#book(request, bound, 0);
    }
    const growths = growthOf(this.#coordinator, command.view());
    const bytes = growths.reduce((sum, growth) => sum + growth.bytes, 0);
    if (bytes === Infinity) return refusal(opCode, growths, Infinity, ErrorCode.invalidACL);
    if (bytes === 0 || pending + bytes <= room) return this.#book(request, bytes, 0);
    const share = this.#reserveShare(growths, connection.sessionId);
    if (this.#fitsReserve(bytes, share)) return this.#book(request, bytes, bytes);
    if (pending + bytes <= room + this.#headroomFor(growths, bytes))
      return this.#book(request, bytes, 0);
    this.#resources.onRefused(this.#account.scarcest, connection.remote);
    return refusal(opCode, growths, 1, ErrorCode.quotaExceeded);
  }

  /** False if the path asks for more room than a series of writes would get. It books nothing. */
  admitsSync(connection: Connection, path: string): boolean {
    const query = parseRoomQuery(path);
    if (query === undefined) return true;
    const excess = this.#resources.usage.pending + query.bytes - this.#account.room;
    if (excess <= 0 || excess <= this.#headroomOf(query.owner, query.bytes)) return true;
    this.#resources.onRefused(this.#account.scarcest, connection.remote);
    return false;
  }

  /** The request's entry is being applied, or is lost. */
  settle({ bookedBytes, reserveBytes }: WaitingRequest): void {
    this.#account.addPending(-bookedBytes, -reserveBytes);
  }

  /** Applies a command of any node. Above the quota, measures what it takes from the reserve. */
  apply(
    index: number,
    timeMs: number,
    command: Uint8Array,
    wanted: 'outcome' | 'none',
  ): Outcome | undefined {
    const coordinator = this.#coordinator;
    if (this.#account.room > 0) return coordinator.apply(index, timeMs, command, wanted);
    // A replayed log is stored data, however far above the quota it is.
    const isFromReserve =
      this.#replica.leadership.isServing &&
      this.#reserveShare(growthOf(coordinator, command), sessionOfRequest(command)) > 0;
    const before = treeBytes(coordinator);
    const outcome = coordinator.apply(index, timeMs, command, wanted);
    const bytes = treeBytes(coordinator) - before;
    this.measure();
    if (isFromReserve || bytes < 0) this.#account.addToReserve(bytes);
    return outcome;
  }

  /** Updates the group's account. */
  measure(): void {
    const state = this.#coordinator;
    this.#account.setState(treeBytes(state), treeHeapBytes(state), sessionBytes(state));
    this.#account.setWatches(state.watches.bytes);
  }

  /** Checked before the request is parsed, so one watch or one setWatches may exceed a limit. */
  admitsWatch(connection: Connection, requestBytes: number): boolean {
    const { watches } = this.#coordinator;
    const { usage, limits } = this.#resources;
    const { watchesMax, modestCountMax, modestBytesMax, reserveShare } = SERVER_LIMITS;
    const count = watches.countOf(connection);
    if (watches.watchCount >= watchesMax) return false;
    if (connection.watchesMax > 0 && count >= connection.watchesMax) return false;
    this.#account.setWatches(watches.bytes);
    const isModest = count < modestCountMax && requestBytes <= modestBytesMax;
    if (usage.watches < limits.watches * (isModest ? 1 + reserveShare : 1)) return true;
    this.#resources.onRefused('watches', connection.remote);
    return false;
  }

  /** A client in this process is the application itself, or an operator at the dashboard. */
  admitsSession(connection: Connection): boolean {
    const { usage, limits } = this.#resources;
    if (usage.sessions < limits.sessions || connection.claimSlot === undefined) return true;
    this.#resources.onRefused('sessions', connection.remote);
    return false;
  }

  #book(request: WaitingRequest, bytes: number, reserveBytes: number): undefined {
    request.bookedBytes = bytes;
    request.reserveBytes = reserveBytes;
    this.#account.addPending(bytes, reserveBytes);
  }

  /** The lowest share among the operations that grow the tree; 0 if none does. */
  #reserveShare(growths: readonly Growth[], sessionId: number): number {
    const ephemerals = ephemeralCountOf(this.#coordinator, sessionId);
    const shares = growths
      .filter(({ bytes }) => bytes > 0)
      .map((growth, earlier) => reserveShareOf(growth, ephemerals + earlier));
    return shares.reduce((a, b) => Math.min(a, b), shares[0] ?? 0);
  }

  /** None unless the write adds to one map or queue, and otherwise only to the objects' znodes. */
  #headroomFor(growths: readonly Growth[], bytes: number): number {
    const paths = growths.filter((it) => it.bytes > 0).map(({ path }) => path);
    const [owner, another] = new Set(paths.flatMap((path) => ownerOf(path) ?? []));
    if (owner === undefined || another !== undefined || !paths.every(purposeOf)) return 0;
    return this.#headroomOf(owner, bytes);
  }

  #headroomOf(owner: string, bytes: number): number {
    const { data, heap } = this.#resources.limits;
    return this.#headroom.of(owner, bytes, Math.min(data, heap));
  }

  #fitsReserve(bytes: number, share: number): boolean {
    const { usage, limits } = this.#resources;
    const { reserveShare, reserveBytesMin } = SERVER_LIMITS;
    const reserve = Math.max(Math.min(limits.data, limits.heap) * reserveShare, reserveBytesMin);
    return usage.reserve + usage.pendingReserve + bytes <= share * reserve;
  }
}

/** A multi fails at its first operation that grows by at least `bytesMin`. */
function refusal(
  opCode: number,
  growths: readonly Growth[],
  bytesMin: number,
  code: typeof ErrorCode.quotaExceeded | typeof ErrorCode.invalidACL,
): Outcome {
  if (opCode !== OpCode.multi) return { kind: 'failed', code };
  const at = growths.findIndex(({ bytes }) => bytes >= bytesMin);
  return { kind: 'multi', code: ErrorCode.ok, results: failedResults(growths.length, at, code) };
}
