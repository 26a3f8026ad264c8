/* The names and records that `joinCluster()` writes, and that the server's reports read. */

/** The parent of every application's znodes. */
export const APPS_PATH = '/apps';

/** No cluster orders this many entries per ms, so zxids never overtake the clock. */
export const ZXIDS_PER_MS = 1_000;

/** Everything except the characters that are readable and valid in every znode name. */
const NEEDS_ESCAPING = /[^\w:@+=,~-]/;
const ESCAPED = new RegExp(NEEDS_ESCAPING, 'g');

/** Converts any string to a znode name, reversibly. */
export function encodeName(name: string): string {
  if (!NEEDS_ESCAPING.test(name)) return name;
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

/** Decodes a record of our own. Returns undefined unless the znode holds a JSON object. */
export function decodeRecord<Fields>(data: Buffer | undefined): Partial<Fields> | undefined {
  if (data === undefined || data.length === 0) return undefined;
  try {
    const value: unknown = JSON.parse(data.toString());
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}
