import * as fs from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { onceAborted } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { assert } from './assert.ts';
import { FolderError } from './errors.ts';
import { type Begun, Follower } from './follower/follower.ts';
import type { Program } from './follower/session.ts';
import { Transactions } from './follower/transactions.ts';
import { FOLDER_LIMITS } from './limits.ts';
import { ADOPT_MARKER } from './local/exclusions.ts';
import { isSettled } from './local/files.ts';
import { LocalFolders, type LocalOptions } from './local/local-folders.ts';
import { convertToWal, withFile } from './local/sqlite-files.ts';
import { detachJournals } from './local/super-journals.ts';
import { survey, type Survey } from './local/survey.ts';
import { isEdited } from './mirror/edits.ts';
import { Mirror } from './mirror/mirror.ts';
import { SetAside } from './mirror/set-aside.ts';
import { Stamp, type Stop } from './mirror/stamp.ts';
import { keepUnsent, type Unsent } from './mirror/unsent.ts';
import type { OnNotice } from './notices.ts';
import { pace } from './pace.ts';
import { bytesOfText, native, rootOf, textOfBytes } from './paths.ts';
import type { Outcome } from './state/folder-state.ts';
import { FolderMachine } from './state/machine.ts';
import { encode } from './state/operations.ts';
import { StoreClosed } from './state/store.ts';
import { verify } from './verifier.ts';

export interface ReplicaOptions extends LocalOptions {
  readonly stateDirectory: string;
  /** Other replicas on this machine use the same folders, so only the active one may touch them. */
  readonly isShared: boolean;
  readonly onNotice: OnNotice;
}

/** The group in which `machine` runs. */
export interface FolderGroup {
  propose(command: Uint8Array, options: { readonly signal: AbortSignal }): Promise<Outcome>;
}

export interface Takeover {
  /** Higher than that of any earlier active replica. */
  readonly token: number;
  readonly replica: string;
  /** Of the data in the folders that it adopts. */
  readonly version: number;
  readonly program: Program;
  /** Called when this replica is up to date, before any change. It throws to give up. */
  readonly approve: (status: FolderStatus) => void;
}

/** Folders are given by their names. */
export interface FolderStatus {
  /** This replica's folders that the cluster does not have yet. */
  readonly unadopted: readonly string[];
  /** Those that an operator has marked to replace the cluster's. */
  readonly chosen: readonly string[];
  /** Those that were changed while this replica was stopped. They stay so until `discardEdits`. */
  readonly edited: readonly string[];
  /** The cluster's folders that have files, and that this replica has not been given. */
  readonly missing: readonly string[];
  readonly version: number;
  /** Of the stored state, with any change that is under way. */
  readonly files: number;
  readonly bytes: number;
  /** True if a takeover would have little to write. */
  readonly isReady: boolean;
  readonly isActive: boolean;
  /** In this replica's present tenure. */
  readonly sentBytes: number;
  readonly problem: string | undefined;
}

/** One replica of the folders. It mirrors them, or, while it is active, replicates their changes. */
export class FolderReplica {
  readonly machine = new FolderMachine();
  /** When the latest background comparison ended. */
  verifiedMs: number | undefined;
  readonly #options: ReplicaOptions;
  readonly #local: LocalFolders;
  readonly #stamp: Stamp;
  readonly #closed = new AbortController();
  #group: FolderGroup | undefined;
  readonly #stop: Stop;
  readonly #transactions = new Transactions();
  #chosen: readonly string[];
  /** Until the mirror first starts. */
  #edited: readonly string[] | 'unknown' | undefined;
  #mirror: Mirror | undefined;
  #follower: Follower | undefined;
  #tenure: { readonly ended: AbortController; readonly started: Promise<unknown> } | undefined;
  /** The time up to which the next mirror takes changes for this replica's own. */
  #ownUntilMs: number;
  #stamping: NodeJS.Timeout | undefined;

  /** Creates the folders that are missing. @throws system errors */
  constructor(options: ReplicaOptions) {
    this.#options = options;
    this.#local = new LocalFolders(options);
    this.#stamp = new Stamp(options.stateDirectory, this.#local);
    this.#chosen = options.isShared ? [] : this.#marked([...this.#local.roots.keys()]);
    this.#stop = this.#stamp.read();
    this.#ownUntilMs = options.isShared ? Infinity : this.#stop.ownUntilMs;
    this.#edited = options.isShared ? undefined : 'unknown';
    this.machine.onOpened = (store) => this.#mirror?.follow(store);
  }

  /** Makes the constructor's checks, and touches no state. @throws as the constructor */
  static check(options: LocalOptions): void {
    new LocalFolders(options).watch.close();
  }

  /** Undefined while the store is being repaired. */
  get status(): FolderStatus | undefined {
    const tree = this.machine.store?.tree;
    if (tree === undefined) return undefined;
    const { roots } = this.#local;
    const unadopted = [...roots.keys()].filter((it) => tree.published(it) === undefined);
    const isMissing = (it: string): boolean =>
      !roots.has(it) && tree.published(it) !== undefined && tree.hasChildren(it);
    return {
      unadopted: unadopted.map(textOfBytes),
      chosen: [...new Set([...this.#chosen, ...this.#marked(unadopted)])].map(textOfBytes),
      edited: typeof this.#edited === 'object' ? this.#edited.map(textOfBytes) : [],
      missing: tree.childrenOf('').filter(isMissing).map(textOfBytes),
      version: tree.version,
      files: tree.files,
      bytes: tree.bytes,
      isReady: this.#mirror?.isReady ?? this.#edited === undefined,
      isActive: this.#tenure !== undefined,
      sentBytes: this.#follower?.sentBytes ?? 0,
      problem:
        this.machine.databaseFacts.problem() ??
        this.#local.volumes.problem ??
        this.#follower?.problem ??
        this.#mirror?.problem,
    };
  }

  /** Names a volume of the folders that is no longer mounted. */
  get lostVolume(): string | undefined {
    return this.#local.volumes.lost;
  }

  /** Call it when the group has applied all that was committed. */
  start(group: FolderGroup): void {
    this.#group = group;
    if (!this.#options.isShared) void this.#findEdits();
    void this.#keepVerifying();
    const timer = setInterval(() => this.#poll(), FOLDER_LIMITS.pollMs).unref();
    onceAborted(this.#closed.signal, () => clearInterval(timer));
  }

  /** The cluster's data counts, so what was changed here while this replica was stopped does not. */
  discardEdits(): void {
    if (this.#edited === undefined || this.#group === undefined) return;
    if (!this.#closed.signal.aborted) this.#startMirror();
  }

  survey(names: readonly string[], depth: 'names' | 'contents'): Promise<Survey> {
    return survey(this.#local, names.map(bytesOfText), depth);
  }

  /** Whether a real path lies in a folder, and is not excluded. */
  covers(place: string): 'replicated' | 'excluded' | 'outside' {
    const path = this.#local.pathOf(bytesOfText(place));
    if (path === undefined) return 'outside';
    return this.#local.isExcluded(path) ? 'excluded' : 'replicated';
  }

  /** The real paths of the replicated files with this name. */
  placesNamed(name: string): readonly string[] {
    const [local, ending] = [this.#local, `/${bytesOfText(name)}`];
    const places: string[] = [];
    for (const path of this.machine.store?.tree.draft.keys() ?? [])
      if (path.endsWith(ending) && local.roots.has(rootOf(path))) places.push(local.describe(path));
    return places;
  }

  /** The real paths of the replicated symbolic links that point out of the folders. */
  async linksOut(): Promise<readonly string[]> {
    const local = this.#local;
    const places: string[] = [];
    for (const [path, { kind, target }] of this.machine.store?.tree.draft ?? []) {
      if (kind !== 'symlink' || !local.roots.has(rootOf(path))) continue;
      if (local.pointsOutside(path, target) && !local.isExcluded(path))
        places.push(local.describe(path));
      await pace();
    }
    return places;
  }

  /**
   * Resolves when the folders have every acknowledged change, or have been adopted. Changes are
   * replicated once the result's `start` has been called. `deactivate` must follow in any case.
   *
   * @throws FolderError; system errors; the errors of `approve`
   */
  activate(takeover: Takeover): Promise<Follower> {
    assert(this.#tenure === undefined, 'a tenure begins after the previous one has ended');
    const ended = new AbortController();
    const started = this.#takeOver(takeover, ended.signal);
    this.#tenure = { ended, started: started.catch(() => undefined) };
    return started;
  }

  /**
   * Call it when no process of the program is left. Unsent changes are dropped.
   *
   * @param next with 'leave', the folders stay as the program has left them
   */
  async deactivate(next: 'mirror' | 'leave' = 'mirror'): Promise<void> {
    const tenure = this.#tenure;
    if (tenure === undefined) return;
    tenure.ended.abort(new FolderError('this replica is no longer the active one'));
    if (this.#options.isShared) this.#mirror?.stop();
    await tenure.started;
    await this.#follower?.close();
    clearInterval(this.#stamping);
    const hasFailed = this.#follower !== undefined && this.#stamping === undefined;
    if (this.#options.isShared || hasFailed) await this.#endMirror();
    else if (this.#follower) this.#stamp.extend();
    // The files of a folder whose adoption has failed are not the cluster's.
    if (!this.#options.isShared && this.#follower)
      this.#ownUntilMs = hasFailed ? 0 : Date.now() + 1;
    this.#tenure = this.#follower = this.#stamping = undefined;
    if (next === 'mirror' && !this.#options.isShared) this.#startMirror();
  }

  /**
   * If this process ends before `deactivate`, the next sets aside the files that have changed since
   * that time, and that the cluster lacks. Call it when no process of the program is left.
   */
  protectUnsent(sinceMs: number): void {
    clearInterval(this.#stamping);
    void this.#stamp.end(sinceMs - FOLDER_LIMITS.tickMs);
  }

  /**
   * Keeps copies of the files that have changed since that time, and that the cluster lacks. Call it
   * before `deactivate`, when no process of the program is left.
   *
   * @throws system errors
   */
  keepUnsent(sinceMs: number): Promise<Unsent> {
    const aside = new SetAside(this.#options.stateDirectory, this.#local);
    return keepUnsent(this.#local, this.machine.store, aside, sinceMs);
  }

  /** Lets SQLite roll back an interrupted transaction over several databases. Call it before a start. */
  detachJournals(): void {
    const local = this.#local;
    const paths = [...(this.machine.store?.tree.draft.keys() ?? [])].filter((it) =>
      local.known.get(it),
    );
    for (const path of detachJournals(paths, (it) => local.open(it, fs.constants.O_RDWR)))
      local.inParent(path, (place) => fs.unlinkSync(place));
  }

  /** Gives the databases that the program has written a WAL. Call it when no process is left. */
  async convertToWal(): Promise<void> {
    this.#local.watch.read();
    const paths = this.#transactions.takeDatabases();
    for (const path of await convertToWal(this.#local, paths))
      this.#options.onNotice({ type: 'converted', path: this.#local.describe(path) });
  }

  /** One whole comparison. What it finds is repaired or replicated afterwards. */
  async verify(stepMs = 0): Promise<void> {
    const doubt = (path: string, offset: number): void =>
      (this.#follower ?? this.#mirror)?.doubt(path, offset);
    const { signal } = this.#closed;
    try {
      await verify({ local: this.#local, store: () => this.machine.store, doubt, signal }, stepMs);
      this.verifiedMs = Date.now();
    } finally {
      // The replicas compare their digests at each command, and a damaged one is then repaired.
      await this.#group!.propose(encode([]), { signal });
    }
  }

  /** Resolves with false if a standby's folders are left in the middle of an update. */
  async close(cutShort?: AbortSignal): Promise<boolean> {
    this.#closed.abort();
    await this.deactivate('leave');
    const mirror = this.#mirror;
    const limit = AbortSignal.timeout(FOLDER_LIMITS.closeMs);
    const signal = cutShort ? AbortSignal.any([limit, cutShort]) : limit;
    const isWhole = await abortable(mirror?.catchUp() ?? Promise.resolve(), signal).then(
      () => true,
      () => false,
    );
    await this.#endMirror();
    await this.#stamp.end();
    return isWhole;
  }

  async #takeOver(takeover: Takeover, signal: AbortSignal): Promise<Follower> {
    const { program, version } = takeover;
    const [local, { onNotice, isShared }] = [this.#local, this.#options];
    const begin = () => this.#begin(takeover, signal);
    const begun = await begin();
    const status = this.status!;
    takeover.approve(status);
    const adopted = [...status.unadopted, ...status.chosen].map(bytesOfText);
    this.#startMirror();
    await abortable(this.#mirror!.catchUp(), signal);
    if (begun.store.isClosed) throw new StoreClosed('its copy of the folder is being repaired');
    this.#mirror!.stop();
    this.#mirror = undefined;
    for (const it of local.known.all.values())
      if (!isSettled(it.ctimeMs)) it.ctimeMs = -Math.abs(it.ctimeMs);
    const propose = (command: Uint8Array) => this.#group!.propose(command, { signal });
    const { onChange } = this.#transactions;
    const parts = { local, program, propose, begin, onNotice, signal, onChange };
    const follower = (this.#follower = new Follower(parts, begun));
    if (adopted.length > 0) {
      // A marker that outlived its adoption would replace the cluster's folder again.
      follower.adopt(adopted, () => this.#removeMarkers(adopted));
      // A further folder does not make the others' contents those of a new version.
      const isWhole = status.chosen.length > 0 || status.unadopted.length === local.roots.size;
      follower.start(isWhole ? version : status.version);
      await abortable(follower.untilReplicated(), signal);
      follower.hold();
    }
    if (isShared) return follower;
    this.#stamp.extend();
    this.#stamping = setInterval(() => this.#stamp.extend(), FOLDER_LIMITS.stampMs / 10);
    return follower;
  }

  async #begin({ token, replica }: Takeover, signal: AbortSignal): Promise<Begun> {
    const command = encode([{ type: 'begin', token, replica: bytesOfText(replica) }]);
    for (;;) {
      const outcome = await this.#group!.propose(command, { signal }).catch((error: unknown) => {
        if (!isClusterError(error, 'OUTCOME_UNKNOWN')) throw error;
      });
      const { store } = this.machine;
      if (outcome?.isAccepted === false) throw new FolderError('another replica has taken over');
      if (outcome !== undefined && store !== undefined) return { store, session: outcome.session };
      await delay(FOLDER_LIMITS.retryMs, undefined, { signal });
    }
  }

  async #findEdits(): Promise<void> {
    const [local, { store }] = [this.#local, this.machine];
    const edited: string[] = [];
    for (const root of this.#chosen.length === 0 ? local.roots.keys() : []) {
      if (store?.tree.published(root) === undefined) continue;
      // The mirror reports a fault.
      if (await isEdited(local, store, root, this.#stop).catch(() => false)) edited.push(root);
    }
    if (this.#edited !== undefined) this.#edited = edited;
    if (edited.length === 0) this.discardEdits();
  }

  #startMirror(): void {
    this.#edited = undefined;
    assert(this.#follower === undefined, "the mirror never writes to the program's folders");
    if (this.#mirror !== undefined) return;
    const ownUntilMs = this.#ownUntilMs;
    const { stateDirectory, onNotice, isShared } = this.#options;
    const local = this.#local;
    const aside = new SetAside(stateDirectory, local);
    const onWriting = (): void => void (isShared || this.#stamp.extend());
    this.#mirror = new Mirror({
      local,
      aside,
      onNotice,
      chosen: this.#chosen,
      ownUntilMs,
      onWriting,
    });
    if (this.machine.store !== undefined) this.#mirror.follow(this.machine.store);
  }

  async #endMirror(): Promise<void> {
    await this.#mirror?.close();
    this.#mirror = undefined;
    this.#local.watch.close();
    for (const path of this.#local.known.all.keys()) this.#local.forget(path);
  }

  #marked(roots: readonly string[]): readonly string[] {
    return roots.filter((root) => fs.existsSync(this.#markerOf(root)));
  }

  #removeMarkers(roots: readonly string[]): void {
    for (const root of this.#marked(roots)) this.#removeMarker(root);
    this.#chosen = [];
  }

  #poll(): void {
    this.#stamp.beat();
    try {
      this.#local.checkMounts(this.#tenure === undefined ? 'standby' : 'active');
      if (this.#edited === undefined) this.#removeLateMarkers();
      else this.#acceptMarkers();
    } catch {
      // As without a free descriptor. The next poll tries again.
    }
  }

  /** Folders that are still as the operator has left them need no restart to be chosen. */
  #acceptMarkers(): void {
    const edited = this.#edited;
    if (typeof edited !== 'object' || this.#marked(edited).length < edited.length) return;
    this.#chosen = this.#marked([...this.#local.roots.keys()]);
    this.#startMirror();
  }

  /** At the next start, such a marker would make an outdated folder the cluster's. */
  #removeLateMarkers(): void {
    const tree = this.machine.store?.tree;
    const inUse = [...this.#local.roots.keys()].filter((it) => tree?.published(it) !== undefined);
    for (const root of this.#marked(inUse.filter((it) => !this.#chosen.includes(it)))) {
      this.#removeMarker(root);
      this.#options.onNotice({
        type: 'markerIgnored',
        path: this.#local.describe(`${root}/${ADOPT_MARKER}`),
      });
    }
  }

  /** A power cut must not bring it back. */
  #removeMarker(root: string): void {
    fs.rmSync(this.#markerOf(root));
    withFile(this.#local.open(root), fs.fsyncSync);
  }

  #markerOf(root: string): string | Buffer {
    return native(this.#local.placeOf(`${root}/${ADOPT_MARKER}`));
  }

  async #keepVerifying(): Promise<void> {
    const { verifyFirstMs, verifyEveryMs, verifyStepMs } = FOLDER_LIMITS;
    const { signal } = this.#closed;
    for (let restMs: number = verifyFirstMs; !signal.aborted;) {
      await delay(restMs, undefined, { signal, ref: false }).catch(() => undefined);
      if (signal.aborted) return;
      restMs = await this.verify(verifyStepMs).then(
        () => verifyEveryMs,
        () => verifyFirstMs,
      );
    }
  }
}

function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = onceAborted(signal, () => reject(signal.reason as Error));
    promise.then(resolve, reject).finally(stop).catch(reject);
  });
}
