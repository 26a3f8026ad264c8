import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vite';
import { nodeInBrowser } from './node-in-browser.ts';

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const NODE_PARTS = at('src/playground/browser/node-parts.ts');
const PAGES = { dashboard: at('index.html'), playground: at('playground.html') };

// Vite reads the default export. Used by `npm run build`, and in mode 'plain' for the docs.
export default defineConfig(({ mode }) => ({
  root: at('.'),
  // Relative URLs let the pages work under any path and as static files.
  base: './',
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact', development: false } },
  define: { HAS_DASHBOARD: mode !== 'plain' },
  plugins: [nodeInBrowser(NODE_PARTS)],
  resolve: { alias: [{ find: /^.*\/real-time\.js$/, replacement: NODE_PARTS }] },
  build: {
    outDir: at('../bellwether/pages'),
    emptyOutDir: true,
    target: ['chrome123', 'firefox125', 'safari17.5'],
    // A data: URL would need an exception in the pages' Content-Security-Policy.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    // The licenses of the bundled packages.
    license: { fileName: 'LICENSES.md' },
    rolldownOptions: { input: mode === 'plain' ? { playground: PAGES.playground } : PAGES },
  },
}));
