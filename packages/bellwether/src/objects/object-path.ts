import { ClusterError } from '@bellwether/cluster';
import { encodeName } from './app-znodes.ts';
import type { AppContext } from './context.ts';
import type { ObjectKind } from './layout.ts';

/** The longest object name or key, in UTF-16 code units. */
export const NAME_LENGTH_MAX = 1024;

/** Throws BAD_OPTIONS unless `name` is a usable name. `what` is, for example, "map key". */
export function checkName(name: unknown, what: string): asserts name is string {
  if (typeof name === 'string' && name.length > 0 && name.length <= NAME_LENGTH_MAX) return;
  const found = typeof name === 'string' ? `${name.length} characters` : typeof name;
  throw new ClusterError(
    'BAD_OPTIONS',
    `a ${what} must be a string of 1 to ${NAME_LENGTH_MAX} characters, but got ${found}`,
  );
}

/** The znode of a named object, such as `/apps/shop/locks/invoice:7` for the kind `lock`. */
export function objectPath({ root }: AppContext, kind: ObjectKind, name: string): string {
  checkName(name, `${kind} name`);
  return `${root}/${kind}s/${encodeName(name)}`;
}
