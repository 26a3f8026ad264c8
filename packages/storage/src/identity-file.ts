/**
 * # The identity of a cluster
 *
 * The file `identity` in a data directory names the history that the data belongs to. It has two
 * lines: a JSON object with the fields of `Identity`, and the CRC-32 of that line in hexadecimal.
 *
 * The committed member list in the log has the same identity, and takes precedence. The file is for
 * the times when the log has none: before a cluster is bootstrapped on an initial snapshot, and
 * while a damaged log is repaired. Releases without identities ignore it.
 */
import { checkedJson, readCheckedJson } from './checked-json.ts';
import type { FileSystem } from './file-system.ts';
import { replaceSmallFile } from './small-file.ts';

export const IDENTITY_FILE = 'identity';
/** The identities of this disk, and of the peers' disks. The runtime defines their content. */
export const DISK_FILE = 'disk';
export const PEER_DISKS_FILE = 'peer-disks';

const ORIGINS = ['bootstrap', 'upgrade', 'import', 'restore', 'recovery'] as const;
const TEXT = /^[\w.:-]{1,128}$/;

/** The way in which a history began. `upgrade` means that it is older than its identity. */
export type IdentityOrigin = (typeof ORIGINS)[number];

export interface Identity {
  /** Unique. Absent until the cluster has committed its first entry. */
  readonly id?: string | undefined;
  readonly origin: IdentityOrigin;
  /** Identifies the content of the initial snapshot: up to 128 letters, digits and `_.:-`. */
  readonly base?: string | undefined;
  /** The index of the initial snapshot. Absent when the history began empty. */
  readonly baseIndex?: number | undefined;
}

/** Writes durably. Throws system errors. */
export function writeIdentity(fileSystem: FileSystem, directory: string, identity: Identity): void {
  replaceSmallFile(fileSystem, directory, IDENTITY_FILE, checkedJson(identity));
}

/** Returns undefined if the file is missing or damaged. */
export function readIdentity(fileSystem: FileSystem, directory: string): Identity | undefined {
  return identityIn(readCheckedJson(fileSystem, directory, IDENTITY_FILE));
}

/** Validates parsed JSON as an identity. Returns undefined if it is invalid. */
export function identityIn(value: unknown): Identity | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { id, origin: given, base, baseIndex } = value as Record<string, unknown>;
  const origin = ORIGINS.find((name) => name === given);
  if (origin === undefined || !isText(id) || !isText(base)) return undefined;
  if (baseIndex !== undefined && !Number.isSafeInteger(baseIndex)) return undefined;
  return { id, origin, base, baseIndex: baseIndex as number | undefined };
}

const isText = (value: unknown): value is string | undefined =>
  value === undefined || (typeof value === 'string' && TEXT.test(value));
