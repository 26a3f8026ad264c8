import { livesOn, type SavedGroup } from '@bellwether/cluster/internal';
import { allZnodes, lastZxid, type ZnodeView } from '@bellwether/coordination';
import { type Proof, wideId, zxidText } from '@bellwether/zookeeper-files';
import type { Progress } from '../../common/progress.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { type BellwetherState, loadBellwether, loadBellwetherGroup } from './bellwether-state.ts';
import { BellwetherHistory, type PathEvent, ZookeeperHistory } from './path-history.ts';
import type { BellwetherSource, Source, ZookeeperSource } from './sources.ts';
import { largestSubtrees, type Subtree } from './subtrees.ts';
import { loadZookeeper, readLog } from './zookeeper-state.ts';

export interface InspectedSession {
  /** In hexadecimal. */
  readonly id: string;
  readonly timeoutMs: number;
  readonly ephemerals: number;
}

/** The part of the report that is common to both systems. */
interface Content {
  readonly znodes: number;
  /** Bytes of all paths and data. */
  readonly bytes: number;
  readonly ephemerals: number;
  readonly sessions: readonly InspectedSession[];
  readonly largest: readonly Subtree[];
}

export interface InspectionReport extends Content {
  readonly system: 'ZooKeeper' | 'Bellwether';
  readonly source: string;
  /** The named group whose tree is described; undefined for the default group. */
  readonly group?: string | undefined;
  /** For a Bellwether data directory: the names of the cluster's groups. */
  readonly groups?: readonly string[];
  /** For an application: its databases and state machines. */
  readonly appGroups?: readonly SavedGroup[];
  readonly lastZxid: string;
  /** The time of the last change; undefined if no log records it. */
  readonly lastChangeMs: number | undefined;
  /**
   * The result of ZooKeeper's digest check; undefined for Bellwether, which verifies its state in
   * other ways.
   */
  readonly digest: Proof['digest'] | undefined;
  readonly readFrom: readonly string[];
  /** Anything unusual about the files. */
  readonly notes: readonly string[];
  /** The changes to the requested path. */
  readonly history: readonly PathEvent[] | undefined;
}

export interface InspectOptions {
  readonly progress: Progress;
  /** How many subtrees the report lists. */
  readonly subtrees: number;
  /** The znode whose history is wanted. */
  readonly path?: string | undefined;
  /** For a Bellwether data directory: a named group instead of the default one. */
  readonly group?: string | undefined;
}

/**
 * Reads the files without changing them.
 *
 * @throws ZookeeperFileError; StorageError; DataError; the system's error
 */
export async function inspect(source: Source, options: InspectOptions): Promise<InspectionReport> {
  return source.kind === 'zookeeper'
    ? await inspectZookeeper(source, options)
    : inspectBellwether(source, options);
}

async function inspectZookeeper(
  source: ZookeeperSource,
  options: InspectOptions,
): Promise<InspectionReport> {
  const { progress, path } = options;
  const found = await loadZookeeper(source, { progress, damage: 'refuse' });
  const { state, sessions, proof, gaps, ownerless } = found;
  const gapNotes = gaps.map(
    ({ after, before }) =>
      `transactions are missing between ${zxidText(after)} and ${zxidText(before)}`,
  );
  const goneNotes =
    ownerless.length === 0
      ? []
      : [`${ownerless.length} ephemerals of ended sessions: a server deletes them at startup`];
  return {
    system: 'ZooKeeper',
    source: source.name,
    lastZxid: zxidText(found.lastZxid),
    lastChangeMs: found.lastTimeMs || undefined,
    ...contentOf(state.allZnodes(), sessions, options.subtrees),
    digest: proof.digest,
    readFrom: [...(found.snapshot === undefined ? [] : [found.snapshot]), ...found.logs],
    notes: [...found.notes, ...gapNotes, ...goneNotes],
    history: path === undefined ? undefined : await zookeeperHistory(source, path, progress),
  };
}

/** Searches all remaining logs, including those that a server would not replay. */
async function zookeeperHistory(
  { logs }: ZookeeperSource,
  path: string,
  progress: Progress,
): Promise<readonly PathEvent[]> {
  const history = new ZookeeperHistory(path);
  const total = logs.reduce((sum, { bytes }) => sum + bytes, 0);
  progress.begin(`looking for ${path}`, total);
  for (const log of logs) {
    await readLog(log, { progress, damage: 'skip' }, (transaction) => history.add(transaction));
  }
  return history.events;
}

function inspectBellwether(source: BellwetherSource, options: InspectOptions): InspectionReport {
  const { progress, path, subtrees, group } = options;
  const history = path === undefined ? undefined : new BellwetherHistory(path);
  const found =
    group === undefined
      ? loadBellwether(source, progress, history)
      : loadBellwetherGroup(source, group, progress, history);
  const { coordinator, catalogue, snapshotIndex, lastTimeMs } = found;
  const sessions = new Map<bigint, number>();
  for (const { id, clientId, timeoutMs } of coordinator.sessions.values()) {
    sessions.set(clientId ?? BigInt(id), timeoutMs);
  }
  return {
    system: 'Bellwether',
    source: `${source.name}, ${ownerText(found)}`,
    group,
    groups: [...catalogue.groups.keys()],
    appGroups: [...catalogue.groups.values()].filter(({ kind }) => kind !== undefined),
    lastZxid: zxidText(lastZxid(coordinator)),
    lastChangeMs: lastTimeMs || undefined,
    ...contentOf(allZnodes(coordinator), sessions, subtrees),
    digest: undefined,
    readFrom: [...(snapshotIndex === 0 ? [] : [`snapshot of ${zxidText(snapshotIndex)}`]), 'log'],
    notes: notesOn(found, group),
    history: history?.events,
  };
}

function notesOn(
  { catalogue, nodeId, undecided }: BellwetherState,
  group: string | undefined,
): readonly string[] {
  const record = group === undefined ? undefined : catalogue.groups.get(group);
  const hasMoved = record !== undefined && nodeId !== 0 && !livesOn(record, nodeId);
  const later = `${undecided} later entries, which a leader may or may not have committed`;
  return [
    ...(hasMoved ? ['the group runs on other nodes, so this copy may be out of date'] : []),
    ...(undecided === 0 ? [] : [later]),
  ];
}

/** An import has no node id until a node starts on it. */
const ownerText = ({ nodeId, clusterId }: BellwetherState): string =>
  `${nodeId === 0 ? 'for any node' : `node ${serverIdOf(nodeId)}`} of cluster "${clusterId}"`;

function contentOf(
  znodes: Iterable<ZnodeView>,
  timeouts: ReadonlyMap<bigint, number>,
  subtrees: number,
): Content {
  const owned = new Map<bigint, number>();
  let count = 0;
  let bytes = 0;
  let ephemerals = 0;
  for (const znode of znodes) {
    count++;
    bytes += znode.path.length + znode.dataLength;
    if (znode.ephemeralOwner === 0) continue;
    ephemerals++;
    const owner = wideId(znode.ephemeralOwnerHigh, znode.ephemeralOwnerLow);
    owned.set(owner, (owned.get(owner) ?? 0) + 1);
  }
  const sessions = [...timeouts].map(([id, timeoutMs]) => {
    return { id: `0x${id.toString(16)}`, timeoutMs, ephemerals: owned.get(id) ?? 0 };
  });
  sessions.sort((a, b) => b.ephemerals - a.ephemerals);
  return { znodes: count, bytes, ephemerals, sessions, largest: largestSubtrees(znodes, subtrees) };
}
