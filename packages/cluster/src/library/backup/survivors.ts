import { realTime } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { followLinks, type SalvagedLog } from '@bellwether/storage';
import { commandTimeMs } from '../../shared/command.ts';
import { decodePreamble } from '../../shared/snapshot-preamble.ts';
import { StateDirectory } from '../../service/state-directory.ts';
import { ClusterError } from '../../shared/errors.ts';
import { participants } from '../../shared/membership/members.ts';
import {
  bestChain,
  compareEnds,
  endOf,
  entriesOf,
  membershipOf,
} from '../../service/backup/best-log.ts';
import type { Chain, Copy } from '../../service/backup/best-log.ts';
import { DurableReplayer } from './durable-replayer.ts';
import {
  groupLabel,
  savedGroupOf,
  type BackupKind,
  type Image,
  type Part,
  type SavedGroup,
} from '../../service/backup/image.ts';
import type { Replayer } from '../../service/backup/new-cluster.ts';
import { ofOneHistory } from '../../service/backup/one-history.ts';
import { tagOf } from '../../service/backup/other-history.ts';
import { outdatedDirectories } from '../../service/backup/outdated-directories.ts';
import {
  checkIsNotJournal,
  checkIsStopped,
  fingerprintOf,
  type NodeData,
  readStoppedNode,
} from '../../service/backup/stopped-node.ts';

/** The surviving data of one group. */
export interface SurvivingGroup {
  /** Null for the default group. */
  readonly name: string | null;
  /** The directories from which its state is taken. */
  readonly from: readonly string[];
  /** The last log entry in that state. */
  readonly lastIndex: number;
  /** Time of its newest command, in ms since 1970; 0 if it has none. */
  readonly lastWriteMs: number;
  /** Its voters; empty if its log names none. */
  readonly voters: readonly NodeId[];
  /** The voters whose whole log is covered by that state. */
  readonly votersRead: readonly NodeId[];
  /** True if these are a majority, so that no acknowledged write is missing. */
  readonly isComplete: boolean;
  /** The number of final entries that are kept although they are not known to be committed. */
  readonly undecidedEntries: number;
  /** The number of later entries that existed, but are damaged or come after damage. */
  readonly unusableEntries: number;
}

/** The data found in the directories of stopped nodes, and what may be missing. */
export interface SurvivorReport {
  readonly clusterId: string;
  /** The default group first. */
  readonly groups: readonly SurvivingGroup[];
  /** The groups of which none of the directories has a usable copy. */
  readonly lostGroups: readonly string[];
  /** Damage, and data that was not used. */
  readonly skipped: readonly string[];
}

type AnyReplayer = Replayer | DurableReplayer;
type ReplayerOf = (group: string | null) => AnyReplayer;

interface Found {
  readonly chain: Chain;
  readonly term: number;
  readonly members: readonly NodeId[];
  readonly report: SurvivingGroup;
}

/** The most complete state of each group in the directories of stopped nodes. */
export class Survivors {
  readonly report: SurvivorReport;
  /** A server's data turns out to be 'app' if its groups are those of an application. */
  readonly kind: BackupKind;
  /** The named groups, including those without a copy. */
  readonly groups: readonly SavedGroup[];
  readonly #replayerOf: ReplayerOf;
  readonly #nodes: readonly NodeData[];
  /** The directories of the chosen history. */
  readonly #history: readonly NodeData[];
  readonly #outdated: readonly string[];
  readonly #fingerprints: readonly string[];
  readonly #found = new Map<string | null, Found>();
  readonly #newestGroup: number;
  /** The default group is replayed at once, since its catalogue names the others. */
  readonly #defaultGroup: AnyReplayer;

  /** Blocks. @throws ClusterError; StorageError; system errors; errors of a replayer */
  constructor(directories: readonly string[], kind: BackupKind, replayerOf: ReplayerOf) {
    this.#replayerOf = replayerOf;
    const unique = new Map(directories.map((path) => [followLinks(path), path]));
    const read = [...unique.values()].flatMap(readStoppedNode);
    this.#nodes = [...new Map(read.map((it) => [followLinks(it.directory), it])).values()];
    this.#fingerprints = this.#nodes.map(fingerprintOf);
    const skipped = this.#nodes.flatMap(({ damage }) => damage);
    const nodes = ofOneHistory(this.#nodes, (text) => skipped.push(text));
    this.#history = nodes;
    const whole = nodes.filter(({ parent }) => parent === undefined);
    this.#outdated = outdatedDirectories(
      whole.map((it) => ({
        ...it,
        lastIndex: it.damage.length > 0 ? Infinity : endOf(it.log).index,
      })),
    );
    for (const path of this.#outdated) {
      skipped.push(`${path} is not its node's latest directory, so it does not count as a voter`);
    }
    const defaultGroup = this.#find(null, nodes, ({ log }) => log);
    if (defaultGroup === undefined) throw nothingUsable(directories, skipped);
    const [first] = entriesOf(defaultGroup.chain);
    checkIsNotJournal(defaultGroup.chain.from.join(', '), first);
    const ids = new Set(nodes.flatMap(({ groups }) => [...groups.keys()]));
    if (kind === 'cluster' && ids.size > 0) {
      const message = 'the directories belong to a node with groups: pass stateMachineFor';
      throw new ClusterError('RECOVERY_REFUSED', message);
    }
    this.#defaultGroup = this.#replay(null, defaultGroup.chain);
    const { groups = new Map<string, SavedGroup>(), newest = 0 } =
      ('catalogue' in this.#defaultGroup ? this.#defaultGroup.catalogue : undefined) ?? {};
    this.groups = [...groups.values()].map(savedGroupOf);
    this.kind = this.groups.some((it) => it.kind) ? 'app' : kind;
    this.#newestGroup = Math.max(newest, ...ids);
    for (const { id, name } of this.groups) this.#find(name, nodes, (it) => it.groups.get(id));
    for (const id of ids) {
      if (id > newest) skipped.push(`group number ${id}: the entry that created it is lost`);
    }
    this.report = {
      clusterId: nodes.find(({ clusterId }) => clusterId !== undefined)?.clusterId ?? 'bellwether',
      groups: [...this.#found.values()].map(({ report }) => report),
      lostGroups: this.groups.map(({ name }) => name).filter((name) => !this.#found.has(name)),
      skipped,
    };
  }

  /**
   * Replays the groups one by one. Call it only once.
   *
   * @param lostGroups with 'empty', each starts without state, above all other groups' numbers
   */
  image(lostGroups: 'empty' | 'omitted'): Image {
    const found = this.groups.filter(({ name }) => this.#found.has(name));
    const lost = this.groups.filter(({ name }) => !this.#found.has(name));
    const groups = lostGroups === 'empty' ? [...found, ...lost] : found;
    const id = this.#history.find(({ identity }) => identity?.id)?.identity?.id;
    const missing = lost.map(({ name }) => ({ name, reason: 'no directory has a usable copy' }));
    const manifest = {
      kind: this.kind,
      clusterId: this.report.clusterId,
      createdMs: realTime.wallMs(),
      members: this.#found.get(null)?.members ?? [],
      newestGroup: this.#newestGroup,
      groups,
      history: id && tagOf(id),
      ...(lostGroups === 'omitted' && missing.length > 0 && { missing }),
    };
    return { manifest, parts: this.#parts([null, ...groups.map(({ name }) => name)]) };
  }

  /** @throws ClusterError `locked` if a node has used one of the directories since they were read */
  checkUnchanged(): void {
    this.#nodes.forEach((node, at) => {
      checkIsStopped(node.directory);
      if (fingerprintOf(node) === this.#fingerprints[at]) return;
      const message = `${node.directory} changed while it was being read: stop its node first`;
      throw new ClusterError('locked', message);
    });
  }

  async *#parts(names: readonly (string | null)[]): AsyncGenerator<Part> {
    let highest = { index: 0, term: 0, timeMs: 0 };
    for (const group of names) {
      const found = this.#found.get(group);
      const replayer = group === null ? this.#defaultGroup : this.#replay(group, found?.chain);
      const states =
        replayer instanceof DurableReplayer
          ? replayer.replay({ chain: found?.chain, states: this.#statesOf(group) })
          : [await replayer.finish()];
      for await (const { index, ...content } of states) {
        const head = found && { index, term: found.term, timeMs: found.report.lastWriteMs };
        yield { group, ...(head ?? highest), ...content };
        highest = {
          index: Math.max(highest.index, index),
          term: Math.max(highest.term, found?.term ?? 0),
          timeMs: 0,
        };
      }
    }
    this.checkUnchanged();
  }

  /** A state stays in the data directory when a damaged log is set aside. */
  #statesOf(group: string | null): readonly StateDirectory[] {
    const { id } = this.groups.find(({ name }) => name === group) ?? {};
    const others = this.#history.map(({ directory, parent }) => parent ?? directory);
    const directories = new Set([...(this.#found.get(group)?.chain.from ?? []), ...others]);
    return [...directories].map((directory) => new StateDirectory(directory, id));
  }

  /** A durable state is replayed only when its part is requested. */
  #replay(group: string | null, chain: Chain | undefined): AnyReplayer {
    const replayer = this.#replayerOf(group);
    if (replayer instanceof DurableReplayer) return replayer;
    if (chain?.snapshot !== undefined) {
      const chunks = chain.snapshot.chunks();
      // The first chunk is the preamble.
      const preamble = chunks.next().value as Uint8Array | undefined;
      if (decodePreamble(preamble).isCheckpoint) throw needsDurable(group);
      replayer.restore(chunks, chain.snapshot.index);
    }
    for (const entry of chain === undefined ? [] : entriesOf(chain)) replayer.apply(entry);
    return replayer;
  }

  #find(
    name: string | null,
    nodes: readonly NodeData[],
    logOf: (node: NodeData) => SalvagedLog | undefined,
  ): Found | undefined {
    const copies = nodes.flatMap((node): Copy[] => {
      const log = logOf(node);
      const isLatest = node.parent === undefined && !this.#outdated.includes(node.directory);
      const voterId = isLatest && log?.term !== 0 ? node.nodeId : undefined;
      return log === undefined ? [] : [{ ...log, directory: node.directory, voterId }];
    });
    const chain = bestChain(copies);
    if (chain === undefined) return undefined;
    const found = judge(name, chain, copies);
    this.#found.set(name, found);
    return found;
  }
}

function judge(name: string | null, chain: Chain, copies: readonly Copy[]): Found {
  const { end, from } = chain;
  const membership = membershipOf(chain);
  const { voters = [], votersOutgoing = [] } = membership ?? {};
  const covered = copies.filter((it) => it.hasIntactEnd && compareEnds(endOf(it), end) <= 0);
  const isRead = (id: NodeId): boolean => covered.some(({ voterId }) => voterId === id);
  const isMajority = (ids: readonly NodeId[]): boolean =>
    2 * ids.filter(isRead).length > ids.length;
  const all = [...new Set([...voters, ...votersOutgoing])].sort((a, b) => a - b);
  const commit = Math.max(chain.snapshot?.index ?? 0, ...copies.map((it) => it.commit));
  const later = copies.map(endOf).filter((it) => compareEnds(it, end) > 0);
  const unusableEntries = Math.max(
    0,
    commit - end.index,
    ...later.map((it) => it.index - end.index),
  );
  const hasQuorum =
    isMajority(voters) && (votersOutgoing.length === 0 || isMajority(votersOutgoing));
  return {
    chain,
    term: Math.max(end.term, ...copies.flatMap((it) => [it.term, endOf(it).term])),
    members: membership === undefined ? [] : [...participants(membership)],
    report: {
      name,
      from,
      lastIndex: end.index,
      lastWriteMs: lastWriteOf(chain),
      voters: all,
      votersRead: all.filter(isRead),
      isComplete: hasQuorum && commit <= end.index,
      undecidedEntries: Math.max(0, end.index - commit),
      unusableEntries,
    },
  };
}

function lastWriteOf(chain: Chain): number {
  const [preamble] = chain.snapshot?.chunks() ?? [];
  let { timeMs } = decodePreamble(preamble);
  for (const { kind, data } of entriesOf(chain)) {
    if (kind === 'command') timeMs = Math.max(timeMs, commandTimeMs(data));
  }
  return timeMs;
}

function needsDurable(group: string | null): ClusterError {
  const message =
    `${groupLabel(group)} has a durable state machine: pass one of the same kind to ` +
    'recoverCluster(), or use recoverDatabase() for an SQLite database';
  return new ClusterError('RECOVERY_REFUSED', message);
}

function nothingUsable(directories: readonly string[], skipped: readonly string[]): ClusterError {
  const reasons = skipped.map((text) => `\n  ${text}`).join('');
  const what = 'no intact snapshot, and no log that begins at its first entry';
  const message = `found ${what}, in ${directories.join(', ')}: restore a backup${reasons}`;
  return new ClusterError('RECOVERY_REFUSED', message);
}
