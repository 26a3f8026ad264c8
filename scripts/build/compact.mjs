// Keeps the package small. Functions and classes keep their names, so stack traces have them.
import { minifySync } from 'rolldown/utils';

/** The comment that names a module, and its code up to the next one or the exports. */
const MODULE =
  /^(\/\/ \S+\n)([^]*?)(?=^\/\/ \S+$|^export |^(?:Object\.defineProperty\()?exports\b|(?![^]))/gm;

/** Other modules use the top-level names. */
const OPTIONS = { compress: false, mangle: { toplevel: false, keepNames: true } };

/** The minifier shortens private names, so it is given public ones with this prefix. */
const PRIVATE = '__private__';

/**
 * A rolldown plugin that minifies each module separately, below its comment.
 *
 * @param part selects the modules whose paths contain it
 * @param keepsPrivateNames whether stack traces also name private methods
 */
export function minifyModules(part, { keepsPrivateNames = false } = {}) {
  function minify(all, comment, source) {
    if (!comment.includes(part)) return all;
    const input = keepsPrivateNames ? source.replace(/#(?=[a-z])/g, PRIVATE) : source;
    const { code, errors } = minifySync('module.js', input, OPTIONS);
    if (errors.length > 0) throw new Error(`cannot minify ${comment}${errors[0].message}`);
    return `${comment}${code.replaceAll(PRIVATE, '#')}\n`;
  }

  return {
    name: 'minify modules',
    generateBundle(_options, files) {
      for (const chunk of Object.values(files).filter(({ type }) => type === 'chunk'))
        chunk.code = chunk.code.replace(MODULE, minify);
    },
  };
}

/** Only rolldown indents with tabs, so no template literal changes. */
export const withoutIndentation = (code) => code.replace(/^\t+/gm, '');

/** A rolldown plugin. Each statement keeps its own line. */
export const NO_INDENTATION = {
  name: 'no indentation',
  generateBundle(_options, files) {
    for (const chunk of Object.values(files).filter(({ type }) => type === 'chunk'))
      chunk.code = withoutIndentation(chunk.code);
  },
};
