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
import { crcOfRange } from './crc.ts';
import type { FileSystem } from './file-system.ts';
import { readSmallFile, replaceSmallFile } from './small-file.ts';

export const IDENTITY_FILE = 'identity';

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
  const line = JSON.stringify(identity);
  replaceSmallFile(fileSystem, directory, IDENTITY_FILE, `${line}\n${checksumOf(line)}\n`);
}

/** Returns undefined if the file is missing or damaged. */
export function readIdentity(fileSystem: FileSystem, directory: string): Identity | undefined {
  try {
    const text = readSmallFile(fileSystem, directory, IDENTITY_FILE) ?? '';
    const [line = '', checksum] = text.trim().split(/\r?\n/);
    return checksum === checksumOf(line) ? identityIn(JSON.parse(line)) : undefined;
  } catch {
    return undefined;
  }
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

function checksumOf(line: string): string {
  const bytes = Buffer.from(line, 'utf8');
  return crcOfRange(bytes, 0, bytes.length).toString(16).padStart(8, '0');
}
