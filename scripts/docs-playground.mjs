// `npm run generate -- playground`: the playground as plain files in docs/playground, for any static host
// or to be opened from a disk. They are not committed: every change of the consensus would change
// them.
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
// A browser loads no module from a disk, and a script that is none.
const built = join(out, 'playground.html');
const html = readFileSync(built, 'utf8')
  .replace('type="module"', 'defer')
  .replaceAll(' crossorigin', '');
writeFileSync(join(out, 'index.html'), html);
rmSync(built);
console.log(`the playground is in ${join(out, 'index.html')}`);
