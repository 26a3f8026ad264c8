import type { Plugin } from 'vite';

const NODE_MODULE = '\0node';

/**
 * Lets a node's runtime run in a browser, where the simulator supplies disks, connections and time.
 * `parts` replaces the few Node.js functions that it calls; all others are undefined.
 */
export function nodeInBrowser(parts: string): Plugin {
  return {
    name: 'node-in-browser',
    enforce: 'pre',
    config: () => ({
      // The directory lock reads it when its module loads.
      define: { 'process.pid': '0' },
      // The trailing slash selects the npm package rather than the Node.js module.
      build: { rolldownOptions: { transform: { inject: { Buffer: ['buffer/', 'Buffer'] } } } },
    }),
    resolveId: (id) => (id.startsWith('node:') ? NODE_MODULE : undefined),
    // CommonJS, so that a missing export is undefined rather than a build error.
    load: (id) =>
      id === NODE_MODULE ? `module.exports = require(${JSON.stringify(parts)});` : undefined,
    transform(code, id) {
      // Keep the node's worker and child process scripts out of the bundle.
      if (!/cluster\/dist\/\w+\/channel\/[\w/-]+\.js$/.test(id)) return undefined;
      return { code: code.replaceAll('import.meta.url', "'file:///'"), map: null };
    },
  };
}
