// The published build, made from the compiler's output: see README.md. Each step
// runs only if it is out of date, and only then loads its tools. Plain JavaScript, as prepare.mjs.
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUNDLE, HOME, PACKAGES, ROOT } from './layout.mjs';

const changedAt = (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
const pathsIn = (directory) => readdirSync(directory).map((name) => join(directory, name));

/** Empties `directory` and calls `build`, unless that has succeeded since the last change. */
async function update(directory, build) {
  const stamp = join(directory, '.built');
  const inputs = [
    join(ROOT, 'package-lock.json'),
    ...pathsIn(import.meta.dirname),
    ...pathsIn(PACKAGES).flatMap((home) => [
      join(home, 'package.json'),
      join(home, 'dist', '.tsbuildinfo'),
    ]),
  ];
  if (inputs.every((input) => changedAt(input) < changedAt(stamp))) return;
  rmSync(directory, { recursive: true, force: true });
  await build();
  writeFileSync(stamp, '');
}

/** Builds all that Node.js runs of the installed `bellwether`. */
export function updateBundle() {
  return update(BUNDLE, async () => {
    // Its declarations refer to those of the bundle, which only packing writes again.
    rmSync(join(HOME, 'cjs'), { recursive: true, force: true });
    const { buildConsensusProcess, buildModules } = await import('./modules.mjs');
    const { writeThreadModules } = await import('./thread-source.mjs');
    const { writeSqlProgramModule } = await import('./sql-program.mjs');
    await Promise.all([
      buildModules(),
      buildConsensusProcess(),
      writeThreadModules(),
      writeSqlProgramModule(),
    ]);
  });
}

/** @param homes the directories of the packages that are being packed */
export async function updatePackages(homes) {
  await updateBundle();
  if (homes.includes(HOME)) {
    await update(join(BUNDLE, 'types'), async () =>
      (await import('./declarations.mjs')).buildDeclarations(),
    );
    removeMapComments();
  }
  for (const home of homes)
    await update(join(home, 'cjs'), async () =>
      (await import('./commonjs.mjs')).buildCommonJs(home),
    );
}

/** The entry points in dist/ are published without source maps, and some tools warn of a missing one. */
function removeMapComments() {
  for (const file of pathsIn(join(HOME, 'dist')).filter((path) => /\.[jt]s$/.test(path))) {
    const [code, map] = readFileSync(file, 'utf8').split('//# sourceMappingURL=');
    if (map !== undefined) writeFileSync(file, code);
  }
}
