import { withDefaults } from '@bellwether/basics';
import type { RaftNode } from '@bellwether/raft';
import { DamagedFiles, RealFileSystem, Scrubber, type Log } from '@bellwether/storage';
import { systemClock } from '../clock.ts';
import type { ConsensusOptions } from '../consensus-options.ts';
import type { GroupHost } from '../groups/consensus/group-host.ts';
import type { NodeStatus } from '../service.ts';
import { DEFAULT_SCRUB, REPAIR_LIMITS } from './limits.ts';

/** Maintains a node's files in production, for all its groups: scrubbing and pruning. */
export class NodeFiles {
  /** Undefined for a log in memory, which needs no maintenance. */
  readonly damagedFiles: DamagedFiles | undefined;
  readonly #groups: () => GroupHost;
  readonly #scrubber: Scrubber | undefined;
  #pruneMs = 0;

  /** @param log the default group's log */
  constructor(options: ConsensusOptions, log: Log, groups: () => GroupHost) {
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
    if (options.selfRepair === false) return;
    const targets = () => [...log.upkeep.scrubTargets(), ...groups().scrubTargets()];
    this.#scrubber = new Scrubber(targets, withDefaults(DEFAULT_SCRUB, scrub), systemClock.nowMs());
  }

  /** @param core the default group's core */
  tick(nowMs: number, core: RaftNode): void {
    if (this.#scrubber === undefined) return;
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

  stop(): void {
    this.#scrubber?.stop();
  }

  /** The default group's status also covers the groups' journal. */
  addTo(status: NodeStatus): NodeStatus {
    const scrub = this.#scrubber?.progress;
    const journal = this.#groups().journal;
    if (journal === undefined || status.repairs === undefined) return { ...status, scrub };
    const { damage, diskFull } = status.repairs;
    const repairs = {
      ...status.repairs,
      damage: damage + journal.counts.damage,
      diskFull: diskFull + journal.counts.diskFull,
    };
    return { ...status, scrub, repairs, repair: status.repair ?? journal.repair };
  }
}
