import { readdirSync } from 'node:fs';
import { FolderError } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import type { EventType } from '../local/watch.ts';
import type { OnNotice } from '../notices.ts';
import { pace } from '../pace.ts';
import { parentOf, rootOf } from '../paths.ts';
import type { Store } from '../state/store.ts';
import { Capture } from './capture.ts';
import { Changes } from './changes.ts';
import { Outbox, type Propose } from './outbox.ts';

/** The processes that write to the folders. */
export interface Program {
  /** They run no more of their own code until `resume`. Calls into the kernel may still finish. */
  pause(): void;
  resume(): void;
  pids(): readonly number[];
}

export interface SessionParts {
  readonly local: LocalFolders;
  readonly program: Program;
  readonly propose: Propose;
  readonly onNotice: OnNotice;
  readonly signal: AbortSignal;
}

/**
 * Keeps the draft in step with the disk, from one `begin` on.
 *
 * A state is consistent if nothing has changed while it was read, which the watch shows afterwards.
 * Pausing the program only helps to get there. So other writers are covered too.
 */
export class Session {
  readonly outbox: Outbox;
  /** The time of the latest step, or of the latest command that the cluster has accepted. */
  progressMs = 0;
  readonly #parts: SessionParts;
  readonly #store: Store;
  readonly #changes = new Changes();
  readonly #capture: Capture;
  #busiest = '';
  #startedMs = 0;
  #isPaused = false;
  #hasOverflowed = false;

  /** @param id the result of `begin`. What `local` knows must be true of the store's draft */
  constructor(parts: SessionParts, store: Store, id: number) {
    const { local, onNotice } = parts;
    // On a slow link, the commands of one send commit seconds apart.
    const propose: Propose = async (command) => {
      const outcome = await parts.propose(command);
      if (outcome.isAccepted) this.progressMs = performance.now();
      return outcome;
    };
    this.#parts = parts;
    this.#store = store;
    const outbox = (this.outbox = new Outbox(store, propose, id));
    const [changes, step, pids] = [this.#changes, this.#step, () => this.#writers()];
    this.#capture = new Capture({ local, outbox, changes, step, pids, onNotice }, store.tree);
    // The mirror has had to leave these directories, although the cluster may lack them.
    for (let top of local.readOnly) {
      while (parentOf(top) !== '' && !local.known.get(parentOf(top))) top = parentOf(top);
      if (!local.isExcluded(top)) changes.add(top, 'scan');
    }
  }

  get hasChanges(): boolean {
    return this.#changes.size > 0;
  }

  /** Forgets what is known of these folders, so that every file is compared. */
  distrust(roots: readonly string[]): void {
    const { local } = this.#parts;
    for (const root of roots) {
      for (const path of [...local.known.below(root), root]) local.forget(path);
      this.#changes.add(root, 'scan');
    }
    for (const path of this.#store.tree.draft.keys()) {
      if (roots.includes(rootOf(path)) && !local.isExcluded(path))
        local.remember(path, { ino: NaN, ctimeMs: NaN, entry: undefined }, 'other');
    }
  }

  onEvent(path: string, type: EventType): 'now' | 'later' | 'never' {
    const urgency = this.#capture.contents.onEvent(path, type);
    if (urgency === 'now' || this.#capture.contents.isLog(path))
      this.#busiest = path.replace(/-wal$/, '');
    return urgency;
  }

  onAccess(path: string, type: 'opened' | 'closed'): void {
    this.#capture.contents.onAccess(path, type);
  }

  onOverflow(): void {
    this.#hasOverflowed = true;
    this.#capture.contents.doubtAll();
    for (const path of this.#parts.local.known.all.keys())
      if (this.#store.get(path)?.kind !== 'directory') this.onAccess(path, 'closed');
    for (const root of this.#parts.local.roots.keys()) this.#changes.add(root, 'scan');
  }

  doubt(path: string, offset: number): void {
    this.#capture.contents.doubt(path, offset, 'doubt');
  }

  /** A write that has escaped the gate, such as another machine's, has changed a file's time. */
  async scan(ageMsMin: number): Promise<void> {
    const { local, signal } = this.#parts;
    const { contents } = this.#capture;
    for (const path of Array.from(local.known.all.keys())) {
      await pace();
      signal.throwIfAborted();
      if (this.#store.get(path)?.kind !== 'file' || contents.isLog(path)) continue;
      if (contents.openFiles.has(path)) continue;
      const [knownMs, ctimeMs] = [local.known.get(path)?.ctimeMs ?? NaN, local.stat(path)?.ctimeMs];
      if (ctimeMs === undefined || Number.isNaN(knownMs) || ctimeMs === Math.abs(knownMs)) continue;
      if (ageMsMin === 0 || Date.now() - ctimeMs >= ageMsMin) this.doubt(path, 0);
    }
  }

  /**
   * Brings the draft to a state that the folders have had since the call.
   *
   * @param onReading if it is called, they have had that state since then
   */
  async read(onReading: () => void): Promise<void> {
    const { local, onNotice } = this.#parts;
    const { contents, missed } = this.#capture;
    await local.watch.drain();
    await this.#lookBeyondEvents();
    for (const path of contents.openFiles.untimed) this.#changes.add(path, 'change');
    if (this.hasChanges) onReading();
    this.#startedMs = performance.now();
    try {
      for (let round = 1; this.#changes.size > 0; round++) {
        if (round > FOLDER_LIMITS.roundsMax) this.#pause();
        this.#checkProgress(round);
        // The round in which it happened may have watched only some directories again.
        if (this.#hasOverflowed) local.watch.clear();
        this.#hasOverflowed = false;
        const { edits } = this.outbox;
        const last = await this.#capture.round(this.#busiest);
        if (this.outbox.edits > edits) await this.#compareUntimed();
        local.watch.read();
        contents.onDrained();
        await this.#lookBeyondEvents();
        for (const path of this.#hasOverflowed ? [] : missed)
          if (!this.#changes.get(path)) onNotice({ type: 'missed', path: local.describe(path) });
        if (last !== undefined && this.#hasOnlyGrown(last)) return;
      }
    } finally {
      this.#resume();
    }
  }

  close(): void {
    this.#capture.contents.close();
  }

  /** @throws FolderError */
  async #lookBeyondEvents(): Promise<void> {
    const { local } = this.#parts;
    local.checkMounts('active');
    local.volumes.check();
    for (const path of await this.#capture.contents.openFiles.findChanged())
      this.#changes.add(path, 'change');
  }

  /** No event shows whether they have stayed as they were read. */
  async #compareUntimed(): Promise<void> {
    const { contents } = this.#capture;
    for (const path of contents.openFiles.untimed)
      if (!this.#changes.get(path) && !(await contents.isUnchanged(path)))
        this.#changes.add(path, 'change');
  }

  /** All other files were as they had been read at the moment up to which this log was read. */
  #hasOnlyGrown(path: string): boolean {
    const reason = this.#changes.size === 1 ? this.#changes.get(path) : undefined;
    const { contents } = this.#capture;
    return reason === (contents.isDatabase(path) ? 'wal' : 'change') && contents.isLog(path);
  }

  /** A program that writes faster than the network would make each pass longer than the last. */
  readonly #step = async (chased?: string): Promise<void> => {
    const { chaseMs, chasedPathsMax } = FOLDER_LIMITS;
    const changes = this.#changes;
    const isChasing = changes.size > chasedPathsMax || (chased && changes.get(chased));
    if (isChasing && performance.now() - this.#startedMs > chaseMs) this.#pause();
    await (this.outbox.isFull ? this.#send() : pace());
    this.progressMs = performance.now();
    this.#parts.signal.throwIfAborted();
  };

  /** The program does not wait for a cluster that takes nothing. */
  async #send(): Promise<void> {
    const timer = setTimeout(() => this.#resume(), FOLDER_LIMITS.pausedWaitMsMax);
    await this.outbox.send().finally(() => clearTimeout(timer));
  }

  /** @throws FolderError if something other than the paused program prevents a quiet round */
  #checkProgress(round: number): void {
    const { roundsMax, pausedRoundsMax, pausedWaitMsMax } = FOLDER_LIMITS;
    if (round <= roundsMax + pausedRoundsMax) return;
    if (performance.now() - this.#startedMs < pausedWaitMsMax) return;
    const path = this.#parts.local.describe(this.#changes.first!);
    throw new FolderError(`another process keeps changing ${path}: stop it, or add --exclude`);
  }

  /** Once the program is paused, whatever still writes is another process, such as `tee` or `cp`. */
  #writers(): readonly number[] {
    if (!this.#isPaused) return this.#parts.program.pids();
    return readdirSync('/proc').map(Number).filter(Boolean);
  }

  #resume(): void {
    if (this.#isPaused) this.#parts.program.resume();
    this.#isPaused = false;
  }

  #pause(): void {
    if (!this.#isPaused) this.#parts.program.pause();
    this.#isPaused = true;
  }
}
