import type { JuteReader } from './jute-reader.ts';
import { JuteWriter } from './jute-writer.ts';

/** Permission bits of an ACL (ZooDefs.Perms). */
export const Permission = {
  read: 1,
  write: 2,
  create: 4,
  delete: 8,
  admin: 16,
  all: 31,
} as const;

/**
 * An identity in a scheme: world:anyone, digest:user:hash, ip:10.0.0.0/8, ...
 *
 *   class Id { ustring scheme; ustring id; }
 */
export interface Identity {
  readonly scheme: string;
  readonly id: string;
}

/** class ACL { int perms; Id id; } */
export interface Acl {
  /** Permission bits. */
  readonly perms: number;
  readonly scheme: string;
  readonly id: string;
}

/** Grants all permissions to everyone. An equal list in a request is decoded as this same array. */
export const OPEN_ACL: readonly Acl[] = [{ perms: Permission.all, scheme: 'world', id: 'anyone' }];
/** Grants read access to everyone. */
export const READ_ACL: readonly Acl[] = [{ perms: Permission.read, scheme: 'world', id: 'anyone' }];

/** The empty array that a null list (length -1) is decoded as. */
export const NULL_ACL: readonly Acl[] = [];

const ACL_BYTES_MIN = 12;

const OPEN_ACL_BYTES: Uint8Array = encode(OPEN_ACL);

/**
 * Reads a vector<ACL>. A null list is returned as NULL_ACL. A null scheme or id is read as empty,
 * because kazoo sends an empty id that way, as in its `auth:`.
 */
export function readAcls(reader: JuteReader): readonly Acl[] {
  if (reader.skipIfNext(OPEN_ACL_BYTES)) return OPEN_ACL;
  const count = reader.readVectorLength(ACL_BYTES_MIN);
  if (count === -1) return NULL_ACL;
  const acls: Acl[] = [];
  for (let i = 0; i < count; i++) acls.push(readAcl(reader));
  return acls;
}

function readAcl(reader: JuteReader): Acl {
  const perms = reader.readInt();
  const scheme = reader.readString() ?? '';
  return { perms, scheme, id: reader.readString() ?? '' };
}

export function writeAcls(writer: JuteWriter, acls: readonly Acl[]): void {
  writer.writeInt(acls.length);
  for (const acl of acls) {
    writer.writeInt(acl.perms);
    writer.writeString(acl.scheme);
    writer.writeString(acl.id);
  }
}

function encode(acls: readonly Acl[]): Uint8Array {
  const writer = new JuteWriter(64);
  writeAcls(writer, acls);
  return writer.copy();
}
