import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vite';
import { nodeInBrowser } from './node-in-browser.ts';

const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const NODE_PARTS = at('src/playground/browser/node-parts.ts');
const PAGES = { dashboard: at('index.html'), playground: at('playground.html') };

// vite reads the default export. `npm run build` runs it; `npm run docs:playground` does in mode 'plain'.
export default defineConfig(({ mode }) => ({
  root: at('.'),
  // The pages work below any path, and as plain files of a static host.
  base: './',
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact', development: false } },
  define: { HAS_DASHBOARD: mode !== 'plain' },
  plugins: [nodeInBrowser(NODE_PARTS)],
  resolve: { alias: [{ find: /^.*\/real-time\.js$/, replacement: NODE_PARTS }] },
  build: {
    outDir: at('../bellwether/pages'),
    emptyOutDir: true,
    target: ['chrome123', 'firefox125', 'safari17.5'],
    // A data: address would need an exception in the pages' Content-Security-Policy.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    // The licenses of the packages that are built into the pages.
    license: { fileName: 'LICENSES.md' },
    rolldownOptions: { input: mode === 'plain' ? { playground: PAGES.playground } : PAGES },
  },
}));
