/**
 * The script that a child process reads from its standard input. A bundle has no files beside it, so
 * the build replaces this module with one that has the whole program: scripts/build/sql-program.mjs.
 */
export function programSource(): string {
  // Tests name the bundled program, which starts faster: see scripts/test/use-bundle.ts.
  const bundled = process.env['TEST_SQL_PROGRAM'];
  if (bundled) return `require(${JSON.stringify(bundled)})`;
  const main = new URL('../../dist/process/main.js', import.meta.url);
  return `import(${JSON.stringify(main.href)})`;
}
