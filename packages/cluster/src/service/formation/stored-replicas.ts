/*
 * Finds the replicas whose files are in a `dataDir`: in the directory itself, or in a folder whose
 * name is a number. Nothing here writes or locks, so other processes may be using the files.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { EntryId, NodeId } from '@bellwether/raft';
import { findDirectoryOwner, readIdentity, RealFileSystem, salvageLog } from '@bellwether/storage';
import { NEW_LOG, type Identity } from '@bellwether/storage';
import { bestChain, membershipOf } from '../backup/best-log.ts';
import { GROUPS_FOLDER } from '../backup/initial-directory.ts';
import { logPlaceOf } from '../backup/stopped-node.ts';
import { STATE_FOLDER } from '../state-directory.ts';
import { decodeMembers } from '../../shared/membership/members-codec.ts';
import { allVoters } from '../../shared/membership/members.ts';
import { LEAVING_NOTE } from '../../shared/membership/members.ts';
import { discoveryAddress, type Address } from './announcement.ts';
import { NODE_FILE, readNamedRecord, REPLICA_FILE, type NamedRecord } from './replica-file.ts';

/** A directory that holds one node's data. */
export interface StoredReplica {
  readonly path: string;
  /** The number of its folder; undefined for `dataDir` itself. */
  readonly number: number | undefined;
  /** Undefined for restored data, for a node with a fixed id, and if the file is damaged. */
  readonly record: NamedRecord | undefined;
  /** As in the log: `<name>.<random id>` under discovery. Undefined if it is unreadable. */
  readonly clusterId: string | undefined;
  readonly identity: Identity | undefined;
  /** True for the output of a restore or a recovery, until a node has started on it. */
  readonly isRestored: boolean;
  /** True if it has a durable state or named groups, and is not an application's. */
  readonly hasStateFolders: boolean;
  /** True while its node runs, and after a crash. */
  readonly hasLockFile: boolean;
  readonly writtenMs: number;
}

/** An empty file, which an application creates before it opens a group. */
export const APPLICATION_FILE = 'application';

const FOLDER = /^[1-9]\d{0,4}$/;

/** The most recently written replica comes first. @throws system errors */
export function findStoredReplicas(dataDir: string): readonly StoredReplica[] {
  const folders = namesIn(dataDir).filter((name) => FOLDER.test(name));
  return [inspect(dataDir), ...folders.map((name) => inspect(join(dataDir, name), Number(name)))]
    .filter((replica) => replica !== undefined)
    .sort((a, b) => b.writtenMs - a.writtenMs);
}

/** The latest membership in one replica's log. */
export interface StoredMembership {
  readonly end: EntryId;
  readonly voters: readonly NodeId[];
  /** True if the replica was leaving, so the others may have taken its vote afterwards. */
  readonly wasLeaving: boolean;
  /** The replica's own discovery address in it. */
  readonly address: Address | undefined;
}

export const votesIn = ({ voters }: StoredMembership, { record }: StoredReplica): boolean =>
  record !== undefined && voters.includes(record.id);

/** Reads the whole log. */
export function storedMembershipOf({
  path: directory,
  record,
}: {
  readonly path: string;
  readonly record: { readonly id: NodeId } | undefined;
}): StoredMembership {
  const found = ifReadable(() => {
    const place = { directory, logDirectory: logPlaceOf(directory), onDamage: () => undefined };
    const log = salvageLog({ ...place, fileSystem: new RealFileSystem() });
    const chain = bestChain([{ ...log, directory, voterId: undefined }]);
    return chain && { end: chain.end, membership: membershipOf(chain) };
  });
  const { end = { index: 0, term: 0 }, membership } = found ?? {};
  const { members = [] } = decodeMembers(membership?.context) ?? {};
  const own = members.find(({ id }) => id === record?.id);
  return {
    end,
    voters: membership ? allVoters(membership) : [],
    wasLeaving: own?.note === LEAVING_NOTE,
    address: own && discoveryAddress(own),
  };
}

function inspect(path: string, number?: number): StoredReplica | undefined {
  const names = namesIn(path);
  const files = names.filter((name) => name === REPLICA_FILE || NODE_FILE.test(name));
  if (files.length === 0) return undefined;
  const fileSystem = new RealFileSystem();
  const record = ifReadable(() => readNamedRecord(path));
  const times = files.map((name) => ifReadable(() => statSync(join(path, name)).mtimeMs) ?? 0);
  return {
    path,
    number,
    record,
    clusterId: record
      ? `${record.name}.${record.cluster.id}`
      : ifReadable(() => findDirectoryOwner(fileSystem, path)?.clusterId),
    identity: readIdentity(fileSystem, path),
    isRestored: names.includes(NEW_LOG),
    hasStateFolders:
      !names.includes(APPLICATION_FILE) &&
      (names.includes(STATE_FOLDER) || names.includes(GROUPS_FOLDER)),
    hasLockFile: names.includes('lock'),
    writtenMs: Math.max(...times),
  };
}

/** A directory that may not be read must not pass for an empty one. */
function namesIn(path: string): readonly string[] {
  try {
    return readdirSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return [];
    throw error;
  }
}

/** The replica that opens a directory reports its damage. */
export function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
