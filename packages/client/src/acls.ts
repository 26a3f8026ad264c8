import { createHash } from 'node:crypto';
import { Permission, type Acl } from '@bellwether/protocol';

/**
 * An ACL for a client that authenticates with `addAuth('digest', 'user:password')`.
 *
 * @param perms bits of `Permission`; default: all
 */
export function digestAcl(user: string, password: string, perms: number = Permission.all): Acl {
  // ZooKeeper's digest scheme requires SHA-1.
  const hash = createHash('sha1').update(`${user}:${password}`).digest('base64');
  return { perms, scheme: 'digest', id: `${user}:${hash}` };
}

/** Grants all permissions to every identity that the creator had when it created the znode. */
export const CREATOR_ALL_ACL: readonly Acl[] = [{ perms: Permission.all, scheme: 'auth', id: '' }];
