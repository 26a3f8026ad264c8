// `npm run generate -- api`
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { API_DIRECTORY, apiPages } from './reference.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const directory = join(root, API_DIRECTORY);
const pages = apiPages(root);
rmSync(directory, { recursive: true, force: true });
mkdirSync(directory);
for (const [name, text] of pages) writeFileSync(join(directory, name), text);
console.log(`wrote ${pages.size} pages to ${API_DIRECTORY}`);
