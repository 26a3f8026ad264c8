/**
 * The script that a child process reads from its standard input. A bundle has no files beside it, so
 * the build replaces this module with one that has the whole program: scripts/build/sql-program.mjs.
 */
export function programSource(): string {
  const main = new URL('../../dist/process/main.js', import.meta.url);
  return `import(${JSON.stringify(main.href)})`;
}
