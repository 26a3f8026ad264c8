import type { Plugin } from 'vite';

const NODE_MODULE = '\0node';

/**
 * Lets the runtime of a node run in a page, where the simulator gives it disks, connections and time: `parts` has
 * the few functions of Node.js' own modules that it calls there, and all others are absent.
 */
export function nodeInBrowser(parts: string): Plugin {
  return {
    name: 'node-in-browser',
    enforce: 'pre',
    // The slash: it is the package of that name, and not Node.js' module.
    config: () => ({
      build: { rolldownOptions: { transform: { inject: { Buffer: ['buffer/', 'Buffer'] } } } },
    }),
    resolveId: (id) => (id.startsWith('node:') ? NODE_MODULE : undefined),
    // As CommonJS, because a name that it lacks is undefined there and no error.
    load: (id) =>
      id === NODE_MODULE ? `module.exports = require(${JSON.stringify(parts)});` : undefined,
    transform(code, id) {
      // The scripts of a node's own threads and processes are none of the page.
      if (!/cluster\/dist\/channel\/[\w/-]+\.js$/.test(id)) return undefined;
      return { code: code.replaceAll('import.meta.url', "'file:///'"), map: null };
    },
  };
}
