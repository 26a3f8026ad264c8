import type { Client } from '@bellwether/client';
import { retry } from '@bellwether/client/internal';
import type { AppContext } from '../context.ts';
import type { AppMembers } from '../members.ts';
import type { Patience } from '../patience.ts';
import { type Suspicion, type Wait, whyWait } from './decision.ts';
import { type ExitNote, notePath, prepareNotes, readNote, type StoredNote } from './exit-notes.ts';
import type { HostProcess, ProcessEnd, ProcessWatch, Work } from './host-process.ts';
import { Probation } from './probation.ts';

/** What the cluster and the process contribute. */
export interface CrashBackend {
  /** The further failures of voters that an embedded cluster survives. */
  readonly failuresTolerated?: number | undefined;
  /** True while a voter of an embedded cluster is not connected. */
  readonly isVoterMissing?: boolean;
  /** The fewest replicas that tolerate a failure. Default: 3. */
  readonly redundantSize?: number;
  /** Absent if the replica has no process of its own. */
  readonly process?: HostProcess | undefined;
  /** Creates a znode without the event loop. Default: by the client. */
  createAtExit?(client: Client, path: string, data: string): void;
}

export interface CrashGateParts {
  readonly context: AppContext & { readonly patience: Patience };
  readonly members: Pick<AppMembers, 'list' | 'get' | 'lastLoadedMs'>;
  readonly backend: CrashBackend;
  readonly restartTimeoutMs: number;
}

/** The processes that can run some work. */
export interface Runners {
  readonly count: number;
  /** It may be a script, which the members do not list. */
  readonly newest?: { readonly id: string; readonly sinceMs: number } | undefined;
}

/** Gathers the evidence for the rules of decision.ts, and leaves that of this process's end. */
export class CrashGate {
  readonly restartTimeoutMs: number;
  /** For singletons and cron jobs. Queues have their own, so that a long item keeps none waiting. */
  readonly probation = new Probation();
  readonly #parts: CrashGateParts;
  /** The start of a script's session, which the members do not list. */
  #scriptJoinedMs: number;
  #watch: ProcessWatch | undefined;
  #prepared: { readonly sessionNumber: number; readonly done: Promise<void> } | undefined;
  #ownNote: StoredNote | undefined;

  constructor(parts: CrashGateParts) {
    const { client, wallMs } = parts.context;
    this.restartTimeoutMs = parts.restartTimeoutMs;
    this.#parts = parts;
    this.#scriptJoinedMs = wallMs();
    client.on('lost', () => (this.#scriptJoinedMs = wallMs()));
    client.on('state', (state) => state === 'closed' && this.#watch?.close());
  }

  /** Set if the application closes after an uncaught error, which counts as a crash. */
  get ownNote(): StoredNote | undefined {
    return this.#ownNote;
  }

  /**
   * Await it before work starts, so that an exit can be reported. A program without jobs thus gets
   * no process listeners. Never rejects, because work must run even without notes.
   */
  async prepare(): Promise<void> {
    const { client, root } = this.#parts.context;
    const { state, sessionNumber } = client;
    if (state === 'closed') return;
    this.#watch ??= this.#parts.backend.process?.watch((end) => this.#onExit(end));
    if (this.#prepared?.sessionNumber !== sessionNumber) {
      const done = retry(client, () => prepareNotes(client, root)).catch(() => undefined);
      this.#prepared = { sessionNumber, done };
    }
    await this.#prepared.done;
  }

  get currentWork(): Work | undefined {
    return this.#parts.backend.process?.currentWork?.();
  }

  runAs<Result>(work: Work, run: () => Result): Result {
    const { process } = this.#parts.backend;
    return process === undefined ? run() : process.runAs(work, run);
  }

  continueAs(work: Work): void {
    this.#parts.backend.process?.continueAs(work);
  }

  onClosing(): void {
    const end = this.#watch?.recentError;
    if (end !== undefined)
      this.#ownNote = { ...this.#noteOf(end), atMs: this.#parts.context.wallMs() };
  }

  /** @param client the one that has seen the end of that replica's session */
  noteFrom(client: Client, replicaId: string): Promise<StoredNote | undefined> {
    return readNote(client, notePath(this.#parts.context.root, replicaId));
  }

  lastJoinMs(runners?: Runners): number {
    const { context, members } = this.#parts;
    const { newest } = runners ?? {};
    return Math.max(
      members.list().at(-1)?.joinedAt.getTime() ?? 0,
      context.replica.isScript ? this.#scriptJoinedMs : 0,
      newest && members.get(newest.id) === undefined ? newest.sinceMs : 0,
    );
  }

  /** Returns undefined if blamed work may start here. The answer changes without an event. */
  whyWait(suspicion: Suspicion, runners?: Runners): Wait | undefined {
    const { context, members, backend, restartTimeoutMs } = this.#parts;
    const { failuresTolerated = 1, isVoterMissing = false, redundantSize = 3 } = backend;
    const size = members.list().length;
    const isWeak = failuresTolerated < 1 && (isVoterMissing || size >= redundantSize);
    // A worker of a lost machine is listed until its patient session ends, but its member is not.
    const livingMax = backend.failuresTolerated === undefined ? Infinity : size;
    return whyWait(suspicion, {
      nowMs: context.wallMs(),
      restartTimeoutMs,
      lastJoinMs: this.lastJoinMs(runners),
      lastLoadedMs: members.lastLoadedMs,
      hasSpare: Math.min(runners?.count ?? 0, livingMax) >= redundantSize,
      weakness: isWeak ? (isVoterMissing ? 'voterMissing' : 'voterJoining') : undefined,
    });
  }

  #noteOf({ what, isOrderly, culprit: work }: ProcessEnd): ExitNote {
    // A script may end at any moment. A job that ends a replica would end the next one too.
    const culprit = isOrderly && this.#parts.context.replica.isScript ? undefined : work;
    const isStop = isOrderly && culprit === undefined;
    return { format: 1, what, isStop, culprit, lastJoinMs: this.lastJoinMs() };
  }

  /** Each session writes the note before the exit ends it, because their requests are not ordered. */
  #onExit(end: ProcessEnd): void {
    const { backend, context } = this.#parts;
    const path = notePath(context.root, context.replica.id);
    const data = JSON.stringify(this.#ownNote ?? this.#noteOf(end));
    for (const client of [context.client, context.patience.opened]) {
      if (client?.state !== 'connected') continue;
      if (backend.createAtExit === undefined) client.create(path, data).catch(() => undefined);
      else backend.createAtExit(client, path, data);
    }
  }
}
