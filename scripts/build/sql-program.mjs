// A bundle has no files beside it, so it carries the program of SQLite's child process as a string.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { BUNDLE, PACKAGES, SQL_PROGRAM_FILE } from './layout.mjs';
import { defineSource } from './source-modules.mjs';

const ORIGIN = 'sqlite/src/process/main.ts';

/** Replaces packages/sqlite/src/process/program.ts with the module of `writeSqlProgramModule`. */
export const SQL_PROGRAM = {
  name: 'the program of the SQL process',
  load: {
    filter: { id: /sqlite[\\/]dist[\\/]process[\\/]program\.js$/ },
    handler: () => "export { programSource } from '#sql-program';",
  },
};

/** Writes the target of `#sql-program`. */
export async function writeSqlProgramModule() {
  const source = defineSource(ORIGIN, await build());
  mkdirSync(BUNDLE, { recursive: true });
  writeFileSync(
    join(BUNDLE, 'sql-program.js'),
    `${source}\nconst programSource = () => SOURCE;\n\nexport { programSource };\n`,
  );
}

/** Minified, because its errors reach the parent without their stacks. */
async function build() {
  const input = join(PACKAGES, 'sqlite', 'dist', 'process', 'main.js');
  const bundle = await rolldown({ input, platform: 'node', logLevel: 'warn' });
  const { output } = await bundle.generate({
    format: 'cjs',
    strict: true,
    minify: true,
    codeSplitting: false,
  });
  const program = `(() => {${output[0].code}\n})()`;
  mkdirSync(dirname(SQL_PROGRAM_FILE), { recursive: true });
  writeFileSync(SQL_PROGRAM_FILE, program);
  return program;
}
