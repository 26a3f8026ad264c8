// Adds the manual and the deployment files to the package, at the paths that messages cite.
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { ROOT } from './layout.mjs';

const MANUAL = ['README.md', 'CHANGELOG.md', 'LICENSE', 'docs', 'deploy'];
/** The output of `npm run generate -- playground`. */
const PLAYGROUND = 'docs/playground';

function filesAt(path) {
  // The Compose files keep their secret in `.env`.
  if (path === PLAYGROUND || posix.basename(path) === '.env') return [];
  if (!statSync(join(ROOT, path)).isDirectory()) return [path];
  return readdirSync(join(ROOT, path)).flatMap((name) => filesAt(`${path}/${name}`));
}

/** Replaces each link to a file that is not published with that file's path. */
function withoutSourceLinks(page, text) {
  return text.replace(
    /^```[^]*?^```|\[([^\][]*)\]\(([\w./-]+)(?:#[^)]*)?\)/gm,
    (all, label, target) => {
      if (target === undefined) return all;
      const path = posix.join(posix.dirname(page), target);
      if (MANUAL.includes(path.split('/')[0])) return all;
      const place = `\`${path}\` in the repository`;
      return label.replaceAll('`', '') === path ? place : `${label} (${place})`;
    },
  );
}

/** A table that is wider than the text wraps in an editor, where its padding aligns nothing. */
function withoutWidePadding(text) {
  return text.replace(/^```[^]*?^```|^(\|.{100,})$/gm, (all, row) =>
    row === undefined
      ? all
      : row
          .replace(/ +\| +| +\|$/g, ' | ')
          .replace(/(?<=\| :?)-{4,}(?=:? \|)/g, '---')
          .trimEnd(),
  );
}

/**
 * Writes the manual in its published form.
 *
 * @param directory the package's directory, which may be the repository itself
 */
export function writeManual(directory) {
  const files = MANUAL.flatMap(filesAt).map((path) => {
    return { path, bytes: readFileSync(join(ROOT, path)), mode: statSync(join(ROOT, path)).mode };
  });
  for (const path of MANUAL) rmSync(join(directory, path), { recursive: true, force: true });
  for (const { path, bytes, mode } of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(
      file,
      path.endsWith('.md') ? withoutSourceLinks(path, withoutWidePadding(String(bytes))) : bytes,
      {
        mode,
      },
    );
  }
}
