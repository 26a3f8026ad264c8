import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Refusal } from '../../common/refusal.ts';

const NO_PAGES =
  "the dashboard's pages are files of the package bellwether, which this program cannot find: " +
  'if it is bundled, install the package next to the bundle';

/** A bundled module does not know where it came from, so the search starts at the program. */
export function findPages(): string {
  for (const start of [process.argv[1], join(process.cwd(), 'package.json')]) {
    try {
      const from = existsSync(start ?? '') ? realpathSync(start!) : start!;
      const pages = join(dirname(resolveFrom(from, 'bellwether/launch')), '..', 'pages');
      if (existsSync(pages)) return pages;
    } catch {
      // The package is not installed there.
    }
  }
  throw new Refusal(501, NO_PAGES);
}

/** Indirect, because bundlers and file tracers would follow a call that they recognize. */
function resolveFrom(file: string, specifier: string): string {
  const { createRequire } = process.getBuiltinModule('node:module');
  return createRequire(file).resolve.call(undefined, specifier);
}
