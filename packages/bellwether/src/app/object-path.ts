import { ClusterError } from '@bellwether/cluster';
import type { AppContext } from './context.ts';

/** The longest object name or key, in UTF-16 code units. */
export const NAME_LENGTH_MAX = 1024;

/** Everything except the characters that are readable and valid in every znode name. */
const ESCAPED = /[^\w:@+=,~-]/g;

/** Converts any string to a znode name, reversibly. */
export function encodeName(name: string): string {
  return name.replace(ESCAPED, (character) => {
    const hex = character.charCodeAt(0).toString(16).toUpperCase();
    return hex.length <= 2 ? `%${hex.padStart(2, '0')}` : `%u${hex.padStart(4, '0')}`;
  });
}

/** The inverse of `encodeName`. */
export function decodeName(znode: string): string {
  if (!znode.includes('%')) return znode;
  return znode.replace(/%u([\dA-F]{4})|%([\dA-F]{2})/g, (_, wide?: string, narrow?: string) =>
    String.fromCharCode(Number.parseInt(wide ?? narrow!, 16)),
  );
}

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
export function objectPath({ root }: AppContext, kind: string, name: string): string {
  checkName(name, `${kind} name`);
  return `${root}/${kind}s/${encodeName(name)}`;
}
