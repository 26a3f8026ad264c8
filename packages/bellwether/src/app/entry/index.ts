/*
 * Selects the build of the application layer that `bellwether` loads at run time.
 *
 * The published package has the application layer as one file, which scripts/app-module.mjs
 * generates. It has neither `import()` nor `import.meta`, which would keep a bundler from making one
 * file of a program. Node.js, which alone matches `module-sync` but not `module`, loads that file on
 * first use. A checkout uses the compiled modules instead.
 *
 * The nearest package.json decides what `#app` means. The one in this directory selects the modules.
 * It is not published, which leaves the package's own, and that selects the generated file.
 */
export * from '#app';
