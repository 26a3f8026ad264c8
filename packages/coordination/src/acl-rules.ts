import type { ZnodeView } from './znode.ts';
import { ErrorCode, Permission, type Acl, type Identity } from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import { isInAddressRange, isValidAddressRange } from './ip-address.ts';

/** A source of identities, which may be parsed lazily. */
export interface IdentitySource {
  readonly list: readonly Identity[];
}

/**
 * The schemes that `auth` in an ACL expands to. `super` is not among them: as in ZooKeeper, `auth`
 * expands to the super user's digest.
 */
const AUTHENTICATED_SCHEMES: ReadonlySet<string> = new Set(['digest', 'sasl', 'x509']);

/**
 * Returns true if the ACL grants these identities any of the bits in `permission`. Every permission
 * check goes through this function (ZooKeeperServer.checkACL).
 */
export function permits(list: AclList, permission: number, who: IdentitySource): boolean {
  if ((list.worldPerms & permission) !== 0 || list.acls.length === 0) return true;
  const identities = who.list;
  if (identities.length === 0) return false;
  if (identities.some((identity) => identity.scheme === 'super')) return true;
  return list.acls.some(
    (acl) => (acl.perms & permission) !== 0 && identities.some((one) => matches(one, acl)),
  );
}

function matches(identity: Identity, acl: Acl): boolean {
  if (identity.scheme !== acl.scheme) return false;
  if (acl.scheme === 'ip') return isInAddressRange(identity.id, acl.id);
  return identity.id === acl.id;
}

/**
 * Normalizes ACLs for storage: removes duplicates and expands `auth` to the caller's identities.
 * Returns invalidACL if the list is empty or an entry is malformed (PrepRequestProcessor.fixupACL).
 */
export function resolveAcls(
  acls: readonly Acl[],
  who: IdentitySource,
): readonly Acl[] | typeof ErrorCode.invalidACL {
  if (acls.length === 1 && isWorld(acls[0]!)) return acls;
  const resolved: Acl[] = [];
  for (const acl of withoutDuplicates(acls)) {
    if (acl.scheme === 'auth') {
      const own = who.list.filter(({ scheme }) => AUTHENTICATED_SCHEMES.has(scheme));
      if (own.length === 0) return ErrorCode.invalidACL;
      resolved.push(...own.map(({ scheme, id }) => ({ perms: acl.perms, scheme, id })));
    } else {
      if (!isWellFormed(acl, who)) return ErrorCode.invalidACL;
      resolved.push(acl);
    }
  }
  return resolved.length === 0 ? ErrorCode.invalidACL : resolved;
}

const isCertified = ({ scheme }: Identity): boolean => scheme === 'x509';

function isWorld(acl: Acl): boolean {
  return acl.scheme === 'world' && acl.id === 'anyone';
}

/**
 * An x509 entry is valid only if the caller has presented a certificate. Validity thus depends only
 * on the log entry, and nodes of a release without TLS never see an entry that they would judge
 * differently.
 */
function isWellFormed(acl: Acl, who: IdentitySource): boolean {
  if (acl.scheme === 'digest') return isDigestId(acl.id);
  if (acl.scheme === 'ip') return isValidAddressRange(acl.id);
  if (acl.scheme === 'sasl') return acl.id !== '';
  if (acl.scheme === 'x509') return acl.id !== '' && who.list.some(isCertified);
  return isWorld(acl);
}

/** Checks for `user:hash`. As in ZooKeeper, the user may be empty but the hash may not. */
function isDigestId(id: string): boolean {
  const parts = id.split(':');
  while (parts.length > 0 && parts[parts.length - 1] === '') parts.pop();
  return parts.length === 2;
}

function withoutDuplicates(acls: readonly Acl[]): readonly Acl[] {
  const keys = new Set<string>();
  return acls.filter(({ perms, scheme, id }) => {
    const key = JSON.stringify([perms, scheme, id]);
    if (keys.has(key)) return false;
    keys.add(key);
    return true;
  });
}

/** Returns the ACLs as a caller may see them: digest hashes are masked without admin permission. */
export function aclsFor(list: AclList, who: IdentitySource): readonly Acl[] {
  if (permits(list, Permission.admin, who)) return list.acls;
  return list.acls.map((acl) =>
    acl.scheme === 'digest' ? { ...acl, id: acl.id.replace(/:.*/, ':x') } : acl,
  );
}

/** The result of getACL. */
export interface AclView {
  readonly acls: readonly Acl[];
  readonly znode: ZnodeView;
}
