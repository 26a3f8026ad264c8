// Rolldown plugins that keep the package small. Our own code keeps its names and its lines.
import { minifySync } from 'rolldown/utils';

function rewriting(name, rewrite) {
  return {
    name,
    generateBundle(_options, files) {
      for (const chunk of Object.values(files))
        if (chunk.type === 'chunk') chunk.code = rewrite(chunk.code);
    },
  };
}

/** The comment that names a dependency's module, and its code up to the next one or the exports. */
const DEPENDENCY = /^(\/\/ \S*node_modules\/\S+\n)([^]*?)(?=^\/\/ \S+$|^export |(?![^]))/gm;

/** Each module is minified as a script, which keeps its top-level names for the other modules. */
export const MINIFY_DEPENDENCIES = rewriting('minify dependencies', (text) =>
  text.replace(DEPENDENCY, (_all, comment, source) => {
    const options = { compress: false, mangle: { toplevel: false, keepNames: true } };
    const { code, errors } = minifySync('module.js', source, options);
    if (errors.length > 0) throw new Error(`cannot minify ${comment}${errors[0].message}`);
    return `${comment}${code}\n`;
  }),
);

/** For further copies of the code. Only rolldown indents with tabs, so no template literal changes. */
export const NO_INDENTATION = rewriting('no indentation', (text) => text.replace(/^\t+/gm, ''));

const GETTER =
  /^Object\.defineProperty\(exports, ("[\w$]+"), \{\s+enumerable: true,\s+get: function\(\) \{\s+return ([\w$.]+);\s+\}\s+\}\);$/gm;
const DEFINE =
  'function __defineExport(name, get) { Object.defineProperty(exports, name, { enumerable: true, get }); }\n';

/** One line for each export of a CommonJS chunk. An entry keeps the form that Node.js can detect. */
export const SHORT_EXPORTS = {
  name: 'short exports',
  generateBundle(_options, files) {
    for (const chunk of Object.values(files).filter(({ isEntry }) => isEntry === false)) {
      const code = chunk.code.replace(GETTER, '__defineExport($1, () => $2);');
      if (code !== chunk.code) chunk.code = code + DEFINE;
    }
  },
};
