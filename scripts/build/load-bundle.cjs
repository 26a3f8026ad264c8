// Loads the ES modules of `bundle/` where `require` cannot, as in Jest, so that the package needs no
// second copy of its code. It knows only the forms of `import` and `export` that rolldown writes;
// the build checks that they suffice. Lines keep their numbers.
'use strict';

const { existsSync, readFileSync } = process.getBuiltinModule('node:fs');
const paths = process.getBuiltinModule('node:path');
const { pathToFileURL } = process.getBuiltinModule('node:url');

const IMPORT = /^import (?:(?:\* as )?([\w$]+),? )?(?:\{(.*)\} )?(?:from )?("[^"]+");$/gm;
const EXPORT = /^export \{(.*)\}(?: from ("[^"]+"))?;$/gm;

/** The modules that have been loaded, and those that differ from the bundle's. */
const loaded = new Map([['./import-chunk.js', { importChunk: async (file) => load(file) }]]);

const pathOf = (file) => paths.join(__dirname, '..', 'bundle', file);

/** False in a user's bundle. */
const isInstalled = () => typeof __dirname === 'string' && existsSync(pathOf('import-chunk.js'));

/** Turns a module into the body of a function that takes `__load` and `__exports`. */
function translate(code) {
  return code
    .replace(IMPORT, (_line, whole, names = '', from) => {
      const alias = whole === undefined ? '' : `${whole} = __load(${from}), `;
      return `const ${alias}{${names.replaceAll(' as ', ': ')}} = __load(${from});`;
    })
    .replace(EXPORT, (_line, list, from) => {
      const owner = from === undefined ? '' : `__load(${from}).`;
      const getters = list.matchAll(/([\w$]+)(?: as ([\w$]+))?/g);
      const getterOf = ([, name, alias = name]) => `get ${alias}() { return ${owner}${name}; }`;
      return `__exports({ ${Array.from(getters, getterOf).join(', ')} });`;
    });
}

function load(name) {
  if (name === '#start-thread') return require('../bundle/start-thread.cjs');
  // `module.require`, so that bundlers do not look for what the expression may name.
  if (!name.startsWith('./')) return module.require(name);
  if (!loaded.has(name)) loaded.set(name, evaluate(pathOf(name)));
  return loaded.get(name);
}

function evaluate(path) {
  const body = translate(readFileSync(path, 'utf8'));
  const source = `(function (__load, __exports) {'use strict';${body}\n})`;
  const lists = [];
  // Unlike `node:vm`, this runs in the test's own realm, whose `Error` and `Object` it expects.
  // oxlint-disable-next-line no-eval
  const run = globalThis.eval(`${source}\n//# sourceURL=${pathToFileURL(path).href}`);
  run(load, (list) => lists.push(list));
  return Object.assign({}, ...lists);
}

module.exports = { isInstalled, load, translate };
