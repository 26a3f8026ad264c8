// `npm run generate -- playground`: writes the playground to docs/playground, for a static host or
// to be opened from disk. The files are not committed, since they change with every change to the
// consensus.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const out = process.argv[2] ?? join(root, 'docs', 'playground');

await build({
  configFile: join(root, 'packages', 'dashboard', 'vite.config.ts'),
  mode: 'plain',
  logLevel: 'warn',
  build: { outDir: out, rolldownOptions: { output: { format: 'iife' } } },
});
// Browsers do not load modules from file: URLs, but they do load classic scripts.
const built = join(out, 'playground.html');
const html = readFileSync(built, 'utf8')
  .replace('type="module"', 'defer')
  .replaceAll(' crossorigin', '');
writeFileSync(join(out, 'index.html'), html);
rmSync(built);
console.log(`the playground is in ${join(out, 'index.html')}`);
