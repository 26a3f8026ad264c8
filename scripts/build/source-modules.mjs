// A program that the package carries as a string is published once, in an ES module.

/** The start of the ES module, which defines `SOURCE`. */
export const defineSource = (origin, source) => `${headOf(origin)}${JSON.stringify(source)};\n`;

const headOf = (origin) => `// Generated from ${origin}.\nconst SOURCE = `;

/**
 * Rollup reads only ES modules, and Jest only CommonJS. So a CommonJS module reads the string from
 * the text of the ES module `file` beside it. Bundlers and file tracers follow the `require` instead.
 */
export const defineReadSource = (origin, file) => `function readSource() {
  try {
    const { readFileSync } = process.getBuiltinModule('node:fs');
    const text = readFileSync(__dirname + '/${file}', 'utf8');
    return JSON.parse(text.slice(${headOf(origin).length}, text.indexOf(';\\n')));
  } catch {
    return require('./${file}').SOURCE;
  }
}
`;
