import type { Client } from '@bellwether/client';
import type { CrashSigns } from './signs.ts';
import { RunningRoles } from '../jobs/running-roles.ts';

/** Time for which only a new replica may repeat the work, so that the survivors stay undisturbed. */
const NEWCOMER_FIRST_MS = 3_000;
/** Each further crash of the same work multiplies the longest wait by this, twice at most. */
const PATIENCE_FACTOR = 5;

/** Work whose process died, or lost its session, while it ran. */
export interface Crash {
  readonly startedMs: number;
  readonly noticedMs: number;
  /** Crashes of this work in a row, including this one. */
  readonly count: number;
}

/** What an embedded node remembers, since the membership soon forgets a dead voter. */
export interface PeerHistory {
  /** The times since its latest connections to peers closed. */
  readonly lossAgesMs: readonly number[];
}

export interface CrashGateParts {
  readonly context: {
    readonly client: Client;
    readonly replica: { readonly isScript?: true };
    readonly wallMs: () => number;
  };
  readonly members: { list(): readonly { readonly joinedAt: Date; readonly isSelf: boolean }[] };
  readonly backend: {
    readonly failuresTolerated?: number | undefined;
    readonly isVoterMissing?: boolean;
    readonly redundantSize?: number;
    readonly peerHistory?: PeerHistory;
    readonly signs?: CrashSigns | undefined;
  };
  readonly restartTimeoutMs: number;
}

/**
 * Holds back work that may have killed its process until a replica has taken that one's place. Such
 * work then takes replicas down no faster than they return.
 */
export class CrashGate {
  readonly restartTimeoutMs: number;
  readonly signs: CrashSigns | undefined;
  readonly roles: RunningRoles;
  readonly #parts: CrashGateParts;
  /** The start of a script's session, which the members do not list. */
  #scriptJoinedMs: number;
  /** The most replicas that were older than `restartTimeoutMs` together. */
  #establishedMax = 0;
  /** Set if the latest replica to leave was in addition to those, as in a failed rollout. */
  #surplusLeftMs = -Infinity;

  constructor(parts: CrashGateParts) {
    const { client, wallMs } = parts.context;
    this.restartTimeoutMs = parts.restartTimeoutMs;
    this.signs = parts.backend.signs;
    this.roles = new RunningRoles(this.signs);
    this.#parts = parts;
    this.#scriptJoinedMs = wallMs();
    client.on('lost', () => (this.#scriptJoinedMs = wallMs()));
  }

  /** Call it when the members no longer list the replica. */
  onLeft(member: { readonly joinedAt: Date }): void {
    const nowMs = this.#parts.context.wallMs();
    const isEstablished = ({ joinedAt }: typeof member): boolean =>
      nowMs - joinedAt.getTime() >= this.restartTimeoutMs;
    const count = this.#parts.members.list().filter(isEstablished).length;
    this.#establishedMax = Math.max(this.#establishedMax, count + Number(isEstablished(member)));
    this.#surplusLeftMs =
      count >= Math.max(this.#establishedMax, this.#redundantSize) ? nowMs : -Infinity;
  }

  get #redundantSize(): number {
    return this.#parts.backend.redundantSize ?? 3;
  }

  /** The time for which a replacement is awaited. */
  patienceMs({ count }: Crash): number {
    return this.restartTimeoutMs * PATIENCE_FACTOR ** Math.min(Math.max(count - 1, 0), 2);
  }

  /**
   * True if this process may run the work again. The answer changes with time, without an event.
   *
   * @param lastJoinMs for work that is already assigned to this process: when the newest process
   *   that could run it has joined
   */
  admits(crash: Crash, lastJoinMs = -Infinity): boolean {
    const { startedMs, noticedMs } = crash;
    const { context, members, backend } = this.#parts;
    const nowMs = context.wallMs();
    const all = members.list();
    const { failuresTolerated = 1, isVoterMissing = false, peerHistory } = backend;
    const { lossAgesMs = [] } = peerHistory ?? {};
    // A process can restart before its earlier session has expired.
    const earliestMs = noticedMs - 2 * context.client.sessionTimeoutMs;
    // Work that has crashed twice waits for a missing voter. One that was removed may never return.
    const mustBeReplaced = crash.count > 1 && isVoterMissing && failuresTolerated < 1;
    if (!mustBeReplaced && nowMs >= noticedMs + this.patienceMs(crash)) return true;
    // A replica that joined shortly before the crash is not a replacement.
    const lossesMs = lossAgesMs.map((ageMs) => nowMs - ageMs).filter((atMs) => atMs <= noticedMs);
    const sinceMs = Math.max(startedMs, earliestMs, ...lossesMs);
    if (context.replica.isScript && this.#scriptJoinedMs > sinceMs) return true;
    if ((all.length >= this.#redundantSize || isVoterMissing) && failuresTolerated < 1)
      return false;
    if (lastJoinMs > sinceMs || this.#surplusLeftMs > Math.max(startedMs, earliestMs)) return true;
    return all.some(({ joinedAt, isSelf }) => {
      const joinedMs = joinedAt.getTime();
      const isOurTurn = isSelf || nowMs >= Math.max(joinedMs, noticedMs) + NEWCOMER_FIRST_MS;
      return joinedMs > sinceMs && isOurTurn;
    });
  }
}
