import { setTimeout as delay } from 'node:timers/promises';
import type { Hold } from '@bellwether/client/recipes';
import { FolderError, type FolderStatus, type Follower, type Program } from '@bellwether/folder';
import type { Logger } from '../../common/log/logger.ts';
import { formatBytes } from '../../common/text/bytes.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { settlesWithin } from '../../objects/within.ts';
import { DATA_LIMITS } from '../limits.ts';
import type { Instance } from '../process/instance.ts';
import type { RunSettings } from '../settings.ts';
import { replicasOf, type RunApp } from '../shared-state.ts';
import { describeFiles } from './fitness.ts';
import { Inspection } from './inspection.ts';
import { prepareFolders } from './preparation.ts';
import type { ProgramData } from './program-data.ts';

/** The state of the replica, while it gives the program up. */
export interface Ending {
  isLeaving(): boolean;
  /** True if an outage is all that keeps it from replicating. */
  awaitsMajority(): boolean;
}

export interface ActiveParts {
  readonly app: RunApp;
  readonly data: ProgramData;
  readonly settings: RunSettings;
  readonly log: Logger;
  /** A frozen program continues under a new one. */
  readonly hold: () => Hold;
  /** Resolves when a frozen program has continued, or never will. */
  readonly whileFrozen: () => Promise<void>;
  readonly replica: string;
  readonly instance: () => Instance | undefined;
}

/** The folders during one tenure, which may have several starts of the program. */
export class ActiveData {
  readonly #parts: ActiveParts;
  readonly #timer: NodeJS.Timeout;
  readonly #inspection: Inspection;
  #activation: Promise<Follower> | undefined;
  #follower: Follower | undefined;
  /** The data's version at the takeover. */
  #version = 0;
  #isFlushing = false;
  /** When the program was last asked to stop, by the clock of the files. */
  #stoppingMs: number | undefined;

  constructor(parts: ActiveParts) {
    this.#parts = parts;
    this.#inspection = new Inspection(parts);
    this.#timer = setInterval(() => this.#look(), DATA_LIMITS.lookMs);
  }

  /** Resolves when the program may start. @throws with the reason why it cannot */
  async prepare(): Promise<void> {
    const { data } = this.#parts;
    const follower = await (this.#activation ??= this.#activate());
    await prepareFolders(data);
    // The changes of a new version count only once it is ready, so a failed migration has no effect.
    if (data.settings.version <= this.#version) follower.start(data.settings.version);
  }

  /** Resolves with the reason why the program must get no clients, if there is one. */
  admit(): Promise<string | undefined> {
    return this.#inspection.admit();
  }

  onReady(): void {
    this.#follower!.start(this.#parts.data.settings.version);
  }

  onStopping(): void {
    this.#stoppingMs = Date.now();
  }

  /** Resolves when what the program has sent so far may go to its clients. */
  readonly gate = async (): Promise<void> => {
    const { whileFrozen, data } = this.#parts;
    const startedMs = performance.now();
    await this.#follower!.untilReplicated();
    if (!this.#isHeld) await whileFrozen();
    if (!this.#isHeld) throw new Error('the lease has ended');
    data.counts.outputs += 1;
    data.counts.waitedMs += performance.now() - startedMs;
  };

  /**
   * Sends what the program has written last. Call it when no process is left.
   *
   * That needs no lease, because a successor's takeover makes the cluster refuse all later changes.
   * So it outlasts an outage in which no other replica could take over.
   */
  async flush(ending: Ending): Promise<void> {
    const follower = this.#follower;
    if (follower?.isStarted !== true) return;
    const { app, hold, data, log } = this.#parts;
    if (data.settings.convertsToWal)
      await data.replica
        .convertToWal()
        .catch((error: unknown) => log.warn('a database cannot be converted', { error }));
    const isReplaced = (): boolean =>
      replicasOf(app).some((it) => it.tenure! > hold().fencingToken);
    const mayWait = (): boolean => {
      const isAdvancing =
        follower.stalledMs < (this.#isHeld ? this.#patienceMs : DATA_LIMITS.stalledMs);
      if (ending.isLeaving()) return this.#isHeld && isAdvancing;
      return !isReplaced() && (isAdvancing || ending.awaitsMajority());
    };
    this.#isFlushing = true;
    if (mayWait()) await follower.scan(0);
    let isSent = false;
    const sent = follower.untilReplicated().then(
      () => void (isSent = true),
      () => undefined,
    );
    while (mayWait() && !(await settlesWithin(sent, DATA_LIMITS.lookMs))) this.#protectUnsent();
    if (isSent) return;
    const text =
      "the program's last changes could not be replicated; no client has had an answer since";
    log.event('dataStalled', text);
    await this.#keepUnsent();
  }

  async close(next: 'mirror' | 'leave'): Promise<void> {
    const { data } = this.#parts;
    clearInterval(this.#timer);
    this.#follower = data.stall = undefined;
    this.#inspection.close();
    await data.replica.deactivate(next);
  }

  get #isHeld(): boolean {
    const hold = this.#parts.hold();
    return !hold.signal.aborted && hold.validForMs > 0;
  }

  /** A slow link may need long for one step. A wait for its own disk would hold up the move to another. */
  get #patienceMs(): number {
    const { data, settings } = this.#parts;
    return Math.max(DATA_LIMITS.stalledMs, data.status?.problem ? 0 : settings.waitTimeoutMs);
  }

  /**
   * Changes from then on are worth keeping. A program that is cut off may still write what it has
   * acknowledged before, or complete a change of which its successor has only a part.
   */
  get #unsentSinceMs(): number | undefined {
    if (this.#stoppingMs === undefined || this.#parts.data.settings.isShared) return undefined;
    return Math.min(this.#stoppingMs, this.#follower!.replicatedMs);
  }

  #protectUnsent(): void {
    const sinceMs = this.#unsentSinceMs;
    if (sinceMs !== undefined) this.#parts.data.replica.protectUnsent(sinceMs);
  }

  async #keepUnsent(): Promise<void> {
    const { data, log } = this.#parts;
    const sinceMs = this.#unsentSinceMs;
    if (sinceMs === undefined) return;
    try {
      data.warnings.onUnsent(await data.replica.keepUnsent(sinceMs));
    } catch (error) {
      const text = "the program's last changes cannot be kept";
      log.event('dataSetAside', `${text}: ${(error as Error).message}`);
    }
  }

  async #activate(): Promise<Follower> {
    const { data, hold, replica, log } = this.#parts;
    const progress = new AbortController();
    let adopted: readonly string[] = [];
    const approve = (status: FolderStatus): void => {
      const obstacle = data.judge({ ...status, isReady: true });
      if (obstacle !== undefined) throw new FolderError(`this replica ${obstacle.what}`);
      adopted = [...new Set([...status.unadopted, ...status.chosen])];
      if (adopted.length > 0) void this.#reportAdoption(adopted, progress.signal);
    };
    const { version } = data.settings;
    try {
      const takeover = { token: hold().fencingToken, replica, version, approve };
      this.#follower = await data.replica.activate({ ...takeover, program: this.#program() });
      this.#version = data.replica.status!.version;
      if (adopted.length > 0)
        log.event('dataAdopted', `a majority has the data: ${describeFiles(data.replica.status!)}`);
      return this.#follower;
    } catch (error) {
      await data.replica.deactivate();
      this.#activation = undefined;
      throw error;
    } finally {
      progress.abort();
    }
  }

  async #reportAdoption(names: readonly string[], signal: AbortSignal) {
    const { data, log } = this.#parts;
    const paths = data.settings.folders
      .filter((it) => names.includes(it.name))
      .map((it) => it.path);
    const { offer } = data.standing;
    const size = offer === undefined ? '' : `, with ${describeFiles(offer)}`;
    log.event('dataAdopting', `the cluster adopts ${paths.join(' and ')}${size}`);
    while (await delay(DATA_LIMITS.progressMs, true, { signal }).catch(() => false)) {
      const sent = formatBytes(data.replica.status?.sentBytes ?? 0);
      log.event(
        'dataAdopting',
        `${sent}${offer ? ` of ${formatBytes(offer.bytes)}` : ''} are sent`,
      );
    }
  }

  #program(): Program {
    const { instance, data } = this.#parts;
    let sinceMs = 0;
    return {
      pause() {
        sinceMs = performance.now();
        instance()?.pause();
      },
      resume() {
        instance()?.resume();
        data.counts.pausedMs += performance.now() - sinceMs;
      },
      pids: () => instance()?.currentPids ?? [],
    };
  }

  #look(): void {
    const { data, log } = this.#parts;
    const follower = this.#follower;
    if (follower === undefined) return;
    const isStalled = follower.stalledMs > DATA_LIMITS.stalledMs;
    const cause = data.status?.problem ?? 'no majority takes them';
    const advice = data.status?.problem
      ? 'no answer leaves until that is corrected'
      : 'answers wait meanwhile; see whether the other replicas can be reached, and have room on their disks';
    const stall = { name: 'dataStalled', what: `cannot replicate changes: ${cause}`, advice };
    if (isStalled && stall.what !== data.stall?.what)
      log.event('dataStalled', `this replica ${stall.what}; ${advice}`);
    if (!isStalled && data.stall) log.event('dataReady', 'changes are replicated again');
    data.stall = isStalled ? stall : undefined;
    const waitMs = this.#patienceMs;
    if (follower.stalledMs > waitMs && !this.#isFlushing)
      follower.refuse(new Error(`no change was replicated for ${formatDuration(waitMs)}`));
    this.#inspection.look(follower);
  }
}
