import { execFile } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { transformSync } from 'rolldown/utils';
import { expect, it } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';
import { blockOf, readBlocks, ROOT } from './blocks.ts';

/** pages.test.ts checks their types. Here they run in order, and share the first one's `db`. */
it.each([
  ['docs/guides/sqlite.md', 7],
  ['docs/guides/sqlite-transactions.md', 2],
  ['docs/guides/sqlite-migrations.md', 1],
  ['docs/guides/sqlite-orms.md', 3],
])(
  'the programs of %s print what their comments show',
  async (guide, shownMin) => {
    const programs = readBlocks()
      .filter(({ page, language }) => page === guide && /^[jt]s$/.test(language))
      // Prisma needs a generated client; packages/sqlite/test/orms has one.
      .filter(({ code }) => !code.includes('PrismaClient'))
      .map(({ code }) => code);
    // The backup's example continues with the accounts of the first guide.
    if (guide === 'docs/guides/sqlite.md')
      programs.push(blockOf('docs/operating/sqlite.md', 'import { openDatabase }'));
    const moduleOf = (code: string): string =>
      `${transformSync('block.ts', code).code}globalThis.db = db;`;
    const shown = programs.flatMap((code) => code.match(/(?<=console\.log.*; \/\/ ).*/g) ?? []);
    const cwd = scratchDirectory({
      ...Object.fromEntries(programs.map((code, i) => [`${i}.mjs`, moduleOf(code)])),
      'main.mjs': `for (let i = 0; i < ${programs.length}; i++) {
      await import('./' + i + '.mjs');
      await new Promise(setImmediate);
      db.removeAllListeners('change');
    }
    await db.close();`,
    });
    symlinkSync(join(ROOT, 'node_modules'), join(cwd, 'node_modules'));
    const { stdout } = await promisify(execFile)(process.execPath, ['main.mjs'], { cwd });
    expect(shown.length).toBeGreaterThanOrEqual(shownMin);
    expect(stdout.trimEnd().split('\n')).toEqual(shown);
  },
  60_000,
);
