// Decides which modules share a file. Rolldown makes a chunk for each combination of importers, so a
// server would load over a hundred. Here the frequent uses get a few large chunks.

/** The modules that each use loads, together with their static imports. */
const USES = {
  ahead: /bellwether\/dist\/(cli\/start-node|common\/hangups)\.js$/,
  server: /bellwether\/dist\/cli\/serve\/serve(-program)?\.js$/,
  run: /bellwether\/dist\/cli\/run\/(start-supervisor|supervise)\.js$/,
  config: /bellwether\/dist\/config\/.*\/(yaml-config|zoo-cfg)\.js$/,
  cli: /bellwether\/dist\/cli\/run\.js$/,
  admin: /bellwether\/dist\/cli\/(run\.js$|status\/|cluster\/)/,
  app: /bellwether\/dist\/app\/(index|embedded\/embedded-backend)\.js$/,
  handler: /bellwether\/dist\/node\/handler\/create-handler\.js$/,
  sqlite: /sqlite\/dist\/open-database\.js$/,
  cluster: /cluster\/dist\/index\.js$/,
  client: /client\/dist\/index\.js$/,
};

/**
 * A module goes into the first chunk whose uses all load it. Its imports have at least the same uses,
 * so a chunk imports only those above it. The use `library` keeps what users may bundle apart from
 * what they cannot. Rolldown divides the remaining modules.
 */
const CHUNKS = {
  limits: ['ahead', 'library'],
  ahead: ['ahead'],
  basics: ['client', 'cluster'],
  core: ['server', 'admin', 'cluster'],
  dial: ['server', 'client', 'handler'],
  protocol: ['server', 'client'],
  checks: ['server', 'admin', 'handler'],
  common: ['server', 'admin', 'library'],
  engine: ['server', 'cluster'],
  container: ['server', 'sqlite'],
  commander: ['server', 'admin'],
  reports: ['server', 'handler'],
  service: ['server', 'library'],
  signals: ['server', 'run'],
  server: ['server'],
  client: ['client'],
  cluster: ['cluster'],
  attach: ['app', 'sqlite'],
  routes: ['app', 'handler'],
  defaults: ['config', 'app'],
  values: ['config', 'cli'],
  helpers: ['cli', 'library'],
  flags: ['cli', 'run'],
  commands: ['cli'],
  app: ['app'],
};

/**
 * The chunks that `roots` load, including themselves.
 *
 * @param importsOf returns the file names that a chunk leads to
 */
export function reachedFrom(roots, chunks, importsOf = (chunk) => chunk.imports) {
  const reached = new Set(roots);
  for (const chunk of reached) {
    const files = importsOf(chunk);
    for (const next of chunks) if (files.includes(next.fileName)) reached.add(next);
  }
  return [...reached];
}

/** The entry points that users cannot bundle. */
const UNBUNDLED = new Set(['cli', 'testing', 'internal']);

/** The chunks that a user's bundler may read, including those that are imported lazily. */
export function libraryChunks(chunks) {
  const entries = chunks.filter(({ isEntry, name }) => isEntry && !UNBUNDLED.has(name));
  return reachedFrom(entries, chunks, (chunk) => [...chunk.imports, ...chunk.dynamicImports]);
}

function chunksOfUse(use, chunks) {
  if (use === 'library') return libraryChunks(chunks);
  const matches = (id) => USES[use].test(id?.replaceAll('\\', '/'));
  const roots = chunks.filter((chunk) => [chunk.facadeModuleId, ...chunk.moduleIds].some(matches));
  if (roots.length === 0) throw new Error(`no module matches ${USES[use]}: update USES`);
  return reachedFrom(roots, chunks);
}

/**
 * @param chunks rolldown's own division, which shows what each use loads after tree shaking
 * @returns rolldown's option `codeSplitting`
 */
export function mergeByUse(chunks) {
  const groups = Object.entries(CHUNKS).map(([name, uses]) => {
    const loaded = uses.map((use) => chunksOfUse(use, chunks));
    const ids = chunks
      .filter((chunk) => loaded.every((each) => each.includes(chunk)))
      .flatMap((chunk) => chunk.moduleIds)
      .map((id) => id.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
    return { name, test: new RegExp(`^(${ids.join('|')})$`) };
  });
  return { groups };
}
