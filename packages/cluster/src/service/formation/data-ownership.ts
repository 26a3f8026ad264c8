/* Decides which data in a `dataDir` is a starting node's, and refuses to ignore any that may be. */
import { lockHolder } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { isGeneratedId } from '../../shared/generated-id.ts';
import { dataDirFailure, unusableDirectory } from './replica-file.ts';
import { findStoredReplicas, type StoredReplica } from './stored-replicas.ts';

/** The node that is starting. */
export interface DataOwner {
  readonly dataDir: string;
  /** The option `name` or `clusterId`. */
  readonly name: string;
  /** `joinCluster`; a durable state machine, such as a database; any other. */
  readonly product: 'app' | 'durable' | 'other';
  /** True if several replicas of one cluster may be given this `dataDir`. */
  readonly isShared?: boolean;
}

type Replicas = readonly StoredReplica[];

export const pathsOf = (replicas: Replicas): string =>
  replicas
    .map(({ path }) => path)
    .sort()
    .join(', ');

/** Data whose owner is unreadable may be this node's. */
export function belongsTo(name: string, { record, clusterId = name }: StoredReplica): boolean {
  if (record !== undefined) return record.name === name;
  return clusterId === name || clusterId.startsWith(`${name}.`);
}

/** True if the two cannot both be members of one cluster. */
export function areRivals(one: StoredReplica, other: StoredReplica): boolean {
  if (one === other) return false;
  if (one.record !== undefined && one.record.id === other.record?.id) return true;
  if (differ(one.clusterId, other.clusterId)) return true;
  // A restore or a recovery keeps the cluster's id, and begins another history.
  const [a, b] = [one, other].map(({ identity, isRestored }) =>
    isRestored || identity?.id !== undefined ? (identity?.base ?? '') : undefined,
  );
  return differ(one.identity?.id, other.identity?.id) || differ(a, b);
}

const differ = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && a !== b;

export const hasRivals = (replicas: Replicas): boolean =>
  replicas.some((one) => replicas.some((other) => areRivals(one, other)));

export function rivalsText({ dataDir, name }: DataOwner, replicas: Replicas): string {
  const described = replicas.map(({ path, clusterId = 'unknown', record, identity, writtenMs }) => {
    const facts = [
      `cluster ${clusterId}`,
      ...(identity?.base === undefined ? [] : [`from a ${identity.origin}`]),
      ...(record === undefined ? [] : [`node ${record.id}`]),
      `last written ${new Date(writtenMs).toISOString()}`,
    ];
    return `${path} (${facts.join(', ')})`;
  });
  return (
    `${dataDir} holds different clusters or copies of ${JSON.stringify(name)}: ` +
    `${described.join('; ')}. Each may have writes that the others lack. Keep the replicas of one ` +
    `cluster: move the other folders out of ${dataDir}, or move the wanted ones to a new dataDir`
  );
}

/**
 * For a node that has no data. Data under another name may be its own from before a renaming,
 * unless another product wrote it, this process uses it in a shared `dataDir`, or its first start
 * has not completed.
 *
 * @throws ClusterError DATA_DIR_FAILED
 */
export function checkNotRenamed({ name, product, isShared }: DataOwner, others: Replicas): void {
  const isSharedByProgram = ({ path, number }: StoredReplica): boolean =>
    (isShared === true || number !== undefined) && lockHolder(path) === process.pid;
  const isUnrelated = ({ clusterId }: StoredReplica): boolean => {
    const cluster = others.filter((it) => it.clusterId === clusterId);
    if (cluster.some(({ isRestored }) => isRestored)) return false;
    return (
      product === (cluster.some((it) => it.hasStateFolders) ? 'app' : 'durable') ||
      cluster.some(isSharedByProgram) ||
      cluster.every(({ record }) => record?.start === 'founds')
    );
  };
  const found = others.find((it) => !isUnrelated(it));
  if (found === undefined) return;
  const paths = pathsOf(others.filter(({ clusterId }) => clusterId === found.clusterId));
  const owner = JSON.stringify(found.record?.name ?? found.clusterId);
  const remedy = found.isRestored
    ? `Restore it again with the cluster id ${JSON.stringify(`${name}.restored`)}`
    : `Set \`${product === 'app' ? 'name' : 'clusterId'}\` to ${owner} to open it`;
  throw dataDirFailure(
    `the data in ${paths} belongs to ${owner}, not to ${JSON.stringify(name)}. ${remedy}, or use ` +
      'another dataDir for a new cluster',
  );
}

/**
 * For a node with a fixed id, which uses only `dataDir` itself.
 *
 * @throws ClusterError DATA_DIR_FAILED, or `wrongCluster` for data in `dataDir` itself
 */
export function checkFixedDirectory(owner: DataOwner): void {
  try {
    checkNotDiscovered(owner, findStoredReplicas(owner.dataDir));
  } catch (cause) {
    throw unusableDirectory(owner.dataDir, cause);
  }
}

function checkNotDiscovered(owner: DataOwner, all: Replicas): void {
  const { name } = owner;
  const root = all.find(({ number }) => number === undefined);
  const discovered = all.filter((it) => it.record ?? isGeneratedId(it.clusterId ?? ''));
  const own = discovered.filter((it) => belongsTo(name, it) && it.clusterId !== name);
  if (own.length === 0) return root === undefined ? checkNotRenamed(owner, discovered) : undefined;
  if (root?.clusterId === name) throw dataDirFailure(rivalsText(owner, [root, ...own]));
  throw new ClusterError(
    root === undefined ? 'DATA_DIR_FAILED' : 'wrongCluster',
    `the data in ${pathsOf(own)} was written without \`id\` and \`peers\`. Open it with ` +
      '`discovery`, or convert it with recoverCluster or recoverDatabase and the clusterId ' +
      JSON.stringify(name),
  );
}
