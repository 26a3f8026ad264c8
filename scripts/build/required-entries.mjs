// Writes the CommonJS entry points of `bellwether`, which load `bundle/` with load-bundle.cjs.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { parseAst } from 'rolldown/parseAst';
import { BUNDLE, HOME } from './layout.mjs';
import loader from './load-bundle.cjs';

const LOADER = 'load-bundle.cjs';

/** @param entries the values of the manifest's `exports` that have the condition `require` */
export function writeRequiredEntries(entries) {
  mkdirSync(join(HOME, 'cjs'), { recursive: true });
  copyFileSync(join(import.meta.dirname, LOADER), join(HOME, 'cjs', LOADER));
  const namesOf = checker();
  for (const entry of entries) {
    const facade = readFileSync(join(HOME, entry.default), 'utf8');
    const files = Array.from(
      facade.matchAll(/^export \* from '#(.*)';$/gm),
      (it) => `./${it[1]}.js`,
    );
    const source = entrySource(`.${entry.default}`, files, files.flatMap(namesOf));
    writeFileSync(join(HOME, entry.require.default), source);
  }
}

/** The assignments have the form in which Node.js detects a module's exports. */
const entrySource = (facade, files, names) => `'use strict';
const { isInstalled, load } = require('./${LOADER}');

// A bundler that has been told to ignore the condition "module" follows the \`require\`.
const all = isInstalled()
  ? Object.assign({}, ...${JSON.stringify(files)}.map(load))
  : require('${facade}');

Object.defineProperty(exports, '__esModule', { value: true });
${names.map((name) => `exports.${name} = all.${name};`).join('\n')}
`;

/** Returns a function that gives a module's exports, and checks it with all that it imports. */
function checker() {
  const checked = new Map([['./import-chunk.js', []]]);
  const lazy = new Set();

  function check(file, importers) {
    if (importers.includes(file)) fail(file, `it imports itself through ${importers.join(', ')}`);
    if (checked.has(file) || !file.startsWith('./')) return;
    const code = readFileSync(join(BUNDLE, file), 'utf8');
    const { body } = parseAst(code);
    const exported = body.flatMap((it) =>
      it.type === 'ExportNamedDeclaration' ? it.specifiers : [],
    );
    checkTranslation(file, code);
    checkConstants(file, body, new Set(exported.map(({ local }) => local.name)));
    for (const { source } of body) if (source) check(source.value, [...importers, file]);
    for (const [, part] of code.matchAll(/\bimportChunk\("([^"]+)"\)/g)) lazy.add(part);
    checked.set(
      file,
      exported.map((it) => it.exported.name),
    );
  }

  return (file) => {
    for (const each of lazy.add(file)) check(each, []);
    return checked.get(file);
  };
}

function checkTranslation(file, code) {
  const body = loader.translate(code);
  if (/\bimport\(/.test(body)) fail(file, 'it uses import()');
  try {
    compileFunction(`'use strict';${body}`);
  } catch (error) {
    fail(file, error.message);
  }
}

/** An importer gets the value that a name had at the end of its module. */
function checkConstants(file, body, exported) {
  for (const { kind, declarations = [] } of body)
    for (const { id, init } of declarations)
      if (exported.has(id.name) && (kind === 'let' || init === null))
        fail(file, `it exports the variable ${id.name}: export a function that returns it`);
}

function fail(file, reason) {
  throw new Error(`${LOADER} cannot load ${file}: ${reason}`);
}
