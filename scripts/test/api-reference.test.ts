import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { API_DIRECTORY, apiPages, checkApiPages } from '../api/reference.ts';

const DECLARATIONS = `
export interface Waiting {
  /** Default: 5. */
  readonly timeoutMs?: number | undefined;
}
export interface OpenOptions extends Waiting {
  readonly mode: Mode;
}
type Mode = 'fast' /** Flushes. */ | 'safe';
/**
 * Opens a shop,
 * as in docs/start.md.
 * @deprecated Use {@link Shop}.
 * @example
 * \`\`\`ts
 * open({
 *   mode: 'safe',
 * });
 * \`\`\`
 */
export declare function open(options: OpenOptions): Shop;
export declare class Shop {
  #private;
  constructor(name: string);
  get size(): number;
  /** @internal */
  hidden(): void;
}
declare class Till {
  constructor(secret: string);
}
export type { Till };
`;

const root = mkdtempSync(join(tmpdir(), 'bellwether-api-test-'));
afterAll(() => rmSync(root, { recursive: true }));
const sources = [{ file: 'shop.md', title: 'Shop', introduction: '', modules: ['shop.d.ts'] }];
writeFileSync(join(root, 'shop.d.ts'), DECLARATIONS);
const page = apiPages(root, sources).get('shop.md')!;

it.each([
  '`function open(options: OpenOptions): Shop`',
  'Opens a shop, as in [start.md](../start.md). **Deprecated.** Use `Shop`.',
  "Use `Shop`.\n\n```ts\nopen({\n  mode: 'safe',\n});\n```\n",
  'Entries with an example: [open](#open).',
  'See [OpenOptions](#openoptions), [Shop](#shop).',
  '- `constructor(name: string)`\n- `size: number`',
  '- `timeoutMs?: number` — Default: 5.',
  '- From [Waiting](#waiting): `timeoutMs`',
  "## Types that are not exported\n\n### Mode\n\n`type Mode = 'fast' | 'safe'`",
  "- `'safe'` — Flushes.",
])('shows %j', (text) => {
  expect(page).toContain(text);
});

it('leaves out what a user cannot call', () => {
  expect(page).not.toMatch(/hidden|private|secret/);
});

it('reports a page whose declarations have changed', () => {
  mkdirSync(join(root, API_DIRECTORY), { recursive: true });
  writeFileSync(join(root, API_DIRECTORY, 'shop.md'), page);
  expect(checkApiPages(root, sources)).toEqual([]);
  writeFileSync(join(root, 'shop.d.ts'), DECLARATIONS.replace('Default: 5', 'Default: 6'));
  expect(checkApiPages(root, sources)).toEqual(['docs/api/shop.md is out of date']);
});
