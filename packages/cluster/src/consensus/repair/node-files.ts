import { withDefaults } from '@bellwether/basics';
import type { RaftNode } from '@bellwether/raft';
import {
  DamagedFiles,
  RealFileSystem,
  Scrubber,
  type FileGuard,
  type Log,
} from '@bellwether/storage';
import { systemClock } from '../../shared/clock.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import type { GroupHost } from '../groups/group-host.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { NodeStatus } from '../../shared/service.ts';
import { DEFAULT_SCRUB, REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import { LostFiles } from './lost-files.ts';

/** Maintains a node's files in production, for all its groups: guarding, scrubbing and pruning. */
export class NodeFiles {
  /** Undefined for a log in memory, which needs no maintenance. */
  readonly damagedFiles: DamagedFiles | undefined;
  readonly #groups: () => GroupHost;
  readonly #scrubber: Scrubber | undefined;
  readonly #lost: LostFiles | undefined;
  #pruneMs = 0;

  /** @param log the default group's log */
  constructor(
    options: ConsensusOptions,
    { log, guard }: { readonly log: Log; readonly guard: FileGuard | undefined },
    groups: () => GroupHost,
    onEvent: OnEvent,
  ) {
    this.#groups = groups;
    if (options.storage === 'memory') return;
    const { dataDirectory: directory, logDirectory, clusterId, scrub = {} } = options;
    const wallMs = (): number => systemClock.wallMs();
    const fileSystem = new RealFileSystem();
    this.damagedFiles = new DamagedFiles({
      fileSystem,
      directory,
      logDirectory,
      clusterId,
      wallMs,
    });
    const targets = () => [...log.upkeep.scrubTargets(), ...groups().scrubTargets()];
    this.#lost = guard && new LostFiles(guard, targets, onEvent);
    if (this.#lost) this.#lost.onRestored = () => groups().history?.disks?.own.onWrittenBack();
    if (options.selfRepair === false) return;
    this.#scrubber = new Scrubber(targets, withDefaults(DEFAULT_SCRUB, scrub), systemClock.nowMs());
  }

  /** @param core the default group's core */
  tick(nowMs: number, core: RaftNode): void {
    this.#lost?.tick(nowMs);
    if (this.#scrubber === undefined || this.#lost?.status !== undefined) return;
    this.#scrubber.tick(nowMs);
    if (nowMs < this.#pruneMs || this.#isRejoining(core)) return;
    this.#pruneMs = nowMs + REPAIR_LIMITS.pruneMs;
    void this.damagedFiles?.prune();
  }

  /** Until the peers have replaced what was set aside, a recovery may need those files. */
  #isRejoining(core: RaftNode): boolean {
    const named = Array.from(this.#groups().groups.values(), ({ driver }) => driver.core);
    return [core, ...named].some(({ state }) => state.amnesia !== undefined);
  }

  /** Writes lost files back first. The logs may be closed after `onDone`. */
  stop(onDone: () => void): void {
    this.#scrubber?.stop();
    if (this.#lost === undefined) onDone();
    else this.#lost.stop(onDone);
  }

  /** The default group's status also covers the groups' journal, and lost files. */
  addTo(status: NodeStatus): NodeStatus {
    const journal = this.#groups().journal;
    const repairs = status.repairs && {
      ...status.repairs,
      damage: status.repairs.damage + (journal?.counts.damage ?? 0),
      diskFull: status.repairs.diskFull + (journal?.counts.diskFull ?? 0),
      filesLost: this.#lost?.count ?? 0,
    };
    const repair = this.#lost?.status ?? status.repair ?? journal?.repair;
    return { ...status, scrub: this.#scrubber?.progress, ...(repairs && { repairs }), repair };
  }
}
