import { followLinks, type Identity } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { contradict, endOf } from './best-log.ts';
import type { NodeData } from './stopped-node.ts';

/** Half an epoch of zxids: far more entries than a member can be behind. */
const JUMP_MIN = 2 ** 31;

const hasData = ({ log, groups }: NodeData): boolean => endOf(log).index > 0 || groups.size > 0;

/**
 * Returns the directories that hold data, all from one history. Files that a node set aside in an
 * earlier history are skipped and reported.
 *
 * @throws ClusterError RECOVERY_REFUSED if there are several histories
 */
export function ofOneHistory(
  nodes: readonly NodeData[],
  onSkipped: (description: string) => void,
): readonly NodeData[] {
  const parents = nodes.filter((node) => hasData(node) || node.identity !== undefined);
  const kept = nodes.filter(hasData).filter((node) => {
    const parent = parents.find(({ directory }) => directory === node.parent);
    if (parent === undefined || isSameHistory(node, parent)) return true;
    onSkipped(`${node.directory} belongs to an earlier history`);
    return false;
  });
  const histories: NodeData[][] = [];
  for (const node of kept) {
    const history = histories.find((others) => others.every((it) => isSameHistory(it, node)));
    if (history === undefined) histories.push([node]);
    else history.push(node);
  }
  if (histories.length > 1) throw refusalOf(histories);
  checkNoSharedLog(kept);
  return kept;
}

function isSameHistory(one: NodeData, other: NodeData): boolean {
  if (differ(one.clusterId, other.clusterId)) return false;
  if (!areOfOneHistory(one.identity, other.identity) || contradict(one.log, other.log))
    return false;
  for (const [group, log] of one.groups) {
    const theirs = other.groups.get(group);
    if (theirs !== undefined && contradict(log, theirs)) return false;
  }
  const areNamed = one.identity?.id !== undefined && other.identity?.id !== undefined;
  return areNamed || !isJumpApart(endOf(one.log).index, endOf(other.log).index);
}

/** An import or restore by a release without identities shows only as a jump in the index. */
const isJumpApart = (a: number, b: number): boolean =>
  Math.min(a, b) > 0 && Math.abs(a - b) > JUMP_MIN;

const differ = <T>(a: T | undefined, b: T | undefined): boolean =>
  a !== undefined && b !== undefined && a !== b;

/** Data without an identity is older than any restore or recovery that made one. */
export function areOfOneHistory(one: Identity | undefined, other: Identity | undefined): boolean {
  if (one?.id !== undefined && other?.id !== undefined) return one.id === other.id;
  return one?.base === other?.base;
}

function refusalOf(histories: readonly (readonly NodeData[])[]): ClusterError {
  const lines = histories.map((nodes) => {
    const { clusterId = '?', identity } = nodes.find((it) => it.identity) ?? nodes[0] ?? {};
    const name = identity ? `${identity.id ?? identity.base} (${identity.origin})` : 'no identity';
    const lastIndex = Math.max(...nodes.map(({ log }) => endOf(log).index));
    const directories = nodes.map(({ directory }) => directory).join(', ');
    return `\n  cluster "${clusterId}", ${name}, last entry ${lastIndex}: ${directories}`;
  });
  const advice = '\nHistories are never merged: name only the directories of the one to keep.';
  const message = `the directories hold ${histories.length} histories:${lines.join('')}${advice}`;
  return new ClusterError('RECOVERY_REFUSED', message);
}

/**
 * With dataLogDir, a copied data directory points at the log of the machine that holds the copy.
 */
function checkNoSharedLog(nodes: readonly NodeData[]): void {
  const owners = new Map<string, string>();
  for (const { directory, logDirectory } of nodes) {
    const other = owners.get(followLinks(logDirectory));
    owners.set(followLinks(logDirectory), directory);
    if (other === undefined) continue;
    const advice = "copy each node's dataLogDir into the copy of its data directory";
    const message = `${other} and ${directory} both use the log in ${logDirectory}: ${advice}`;
    throw new ClusterError('RECOVERY_REFUSED', message);
  }
}
