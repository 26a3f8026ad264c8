// Rolldown plugins that adapt modules to their place in a chunk.
import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, dirname, relative, resolve } from 'node:path';
import { HOME, manifestOf } from './layout.mjs';

/** V8 keeps the source text in memory, including comments. Users' bundlers need the annotations. */
export const COMMENTS = { legal: true, jsdoc: false, annotation: true };

/** Matches `new URL('./x.js', import.meta.url)`: a program to start or a file to read. */
const FILE_BESIDE = /new URL\('([^']+)', import\.meta\.url\)/g;

/**
 * Rewrites the URLs of programs and files for chunks in `directory`.
 *
 * @param directory a subdirectory of the package
 * @param programs the file names of the programs that are built into it
 */
export function filesBeside(directory, programs = []) {
  function placeOf(file) {
    if (programs.includes(basename(file))) return `./${basename(file)}`;
    const isInPackage = !relative(dirname(directory), file).startsWith('..') && existsSync(file);
    if (isInPackage) return relative(directory, file).replaceAll('\\', '/');
    // Such code is usually unused, and then removed.
    return `unpublished:${basename(file)}`;
  }

  return {
    name: 'files beside modules',
    transform: {
      filter: { code: 'import.meta.url' },
      handler: (code, module) =>
        code.replace(FILE_BESIDE, (_, path) => {
          return `new URL('${placeOf(resolve(dirname(module), path))}', import.meta.url)`;
        }),
    },
    renderChunk(code, { fileName }) {
      const missing = /"unpublished:(.*?)"/.exec(code)?.[1];
      if (missing !== undefined) this.error(`${fileName} needs ${missing}: build it as a program`);
    },
  };
}

const READS_MANIFEST = "createRequire(import.meta.url)('bellwether/package.json')";

/** A user's bundle has no package.json to read. */
export const INLINE_MANIFEST = {
  name: 'inline the manifest',
  transform: {
    filter: { code: READS_MANIFEST },
    handler(code) {
      const { version, releaseDate } = manifestOf(HOME);
      return code.replace(READS_MANIFEST, JSON.stringify({ version, releaseDate }));
    },
  },
};

/**
 * Loads Node.js's modules with `process.getBuiltinModule`. An `import` evaluates all their lazy
 * exports, which slows a start. It also makes file tracers, such as that of Next.js, follow computed
 * paths and deploy whole directories. A dependency's `require` would need `import.meta`.
 */
export const DIRECT_BUILTINS = {
  name: 'direct built-in modules',
  transform: {
    filter: { id: /node_modules/, code: 'require(' },
    handler: (code) =>
      code.replace(/\brequire\('([\w:/]+)'\)/g, (call, name) =>
        isBuiltin(name) ? `globalThis.process.getBuiltinModule('${name}')` : call,
      ),
  },
  generateBundle(_options, files) {
    for (const chunk of Object.values(files).filter(({ type }) => type === 'chunk')) {
      chunk.code = chunk.code
        .replace(/^import "node:.*";\n/gm, '')
        .replace(/^import \{(.*)\} from ("node:.*");$/gm, (_line, names, from) => {
          return `const {${names.replaceAll(' as ', ': ')}} = process.getBuiltinModule(${from});`;
        });
    }
  },
};

/** A single character outside Latin-1 makes V8 store the whole file with two bytes per character. */
export const ONE_BYTE_TEXT = {
  name: 'one-byte text',
  generateBundle(_options, files) {
    const escaped = (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`;
    for (const chunk of Object.values(files).filter(({ type }) => type === 'chunk'))
      chunk.code = chunk.code.replace(/[\u0080-\uffff]/g, escaped);
  },
};
