import { createHash } from 'node:crypto';
import { Permission, type Acl } from '@bellwether/protocol';

/** The user that cleans up after a round, as `user:password`. */
export const CLEANER = 'cleaner:broom';
/** The super user of both systems. */
export const SUPER_USER = 'root:secret';

/** `user:base64(sha1(user:password))`, the id in a digest ACL. */
export function digestOf(userAndPassword: string): string {
  const user = userAndPassword.split(':', 1)[0]!;
  return `${user}:${createHash('sha1').update(userAndPassword).digest('base64')}`;
}

export const SUPER_USER_ID: string = digestOf(SUPER_USER);

/** Added to every ACL, so that the cleaner has access. */
export const CLEANER_ACL: Acl = {
  perms: Permission.all,
  scheme: 'digest',
  id: digestOf(CLEANER),
};
