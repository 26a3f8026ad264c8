import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { expectClientToBeSmall, minified } from './bundlers.ts';
import { filesIn, testContents, testFailovers, testPrograms } from './installed.ts';
import { EmptyProject } from './project.ts';

/** Prints the number and total length of the modules that the import loads. */
const LOADED = `
import { Session } from 'node:inspector';
import 'bellwether';

const [session, loaded] = [new Session(), { modules: 0, length: 0 }];
session.connect();
session.on('Debugger.scriptParsed', ({ params: { url, length } }) => {
  if (!url.includes('node_modules')) return;
  loaded.modules += 1;
  loaded.length += length;
});
session.post('Debugger.enable');
console.log(JSON.stringify(loaded));
`;

const project = new EmptyProject();

beforeAll(() => project.copyInstalled('bellwether'));
afterAll(() => project.remove());

describe('its contents', () => testContents(project));
describe("in a user's program", () => testPrograms(project));
describe('through a killed leader and a restart', () => testFailovers(project));

describe('its chunks', () => {
  const bundle = join(project.directory, 'node_modules', 'bellwether', 'bundle');
  const chunksWith = (pattern: RegExp): readonly string[] =>
    filesIn(bundle).filter(
      (file) => file.endsWith('js') && pattern.test(readFileSync(join(bundle, file), 'utf8')),
    );

  it("leave the server and the consensus out of `import 'bellwether'`", async () => {
    project.write('loaded.mjs', LOADED);
    const loaded = JSON.parse(await project.run('loaded.mjs')) as Record<string, number>;
    expect(loaded['modules']).toBeGreaterThan(1);
    expect(loaded['modules']).toBeLessThan(20);
    expect(loaded['length']).toBeLessThan(800_000);
  });

  it('load SQLite only for bellwether/sqlite, and on demand for commands', () => {
    expect(chunksWith(/^\/\/ sqlite\/dist\/sql\/driver\.js$/m)).toHaveLength(1);
    // The programs of the SQL thread and process, and the Knex client, name a driver too.
    const withDriver = chunksWith(/(node:|better-)sqlite/);
    const reaches = (entry: string, imports = /["']\.\/([\w.-]+\.js)["']/g): boolean => {
      const reached = new Set([entry]);
      for (const file of reached) {
        const text = readFileSync(join(bundle, file), 'utf8').replace(/new URL\(.*?\)/g, '');
        for (const [, next] of text.matchAll(imports)) reached.add(next!);
      }
      return withDriver.some((file) => reached.has(file));
    };
    const entries = ['app-whole.js', 'client.js', 'cluster.js', 'recipes.js', 'sqlite.js'];
    expect(entries.filter((entry) => reaches(entry))).toEqual(['sqlite.js']);
    const others = ['cli.js', 'commands.chunk.js', 'server.chunk.js', 'testing.js'];
    expect(others.filter((entry) => reaches(entry, /^\w.*"\.\/(.*)";$/gm))).toEqual([]);
  });

  it('load no ZooKeeper code for a standalone database and its handler', () => {
    const reached = new Set(['sqlite.js', 'handler.js']);
    const modules: string[] = [];
    for (const file of reached) {
      const text = readFileSync(join(bundle, file), 'utf8');
      for (const [, next] of text.matchAll(/^\w.*"\.\/(.*)";$/gm)) reached.add(next!);
      modules.push(...(text.match(/(?<=^\/\/ )\S+\.js$/gm) ?? []));
    }
    expect(modules).toContain('bellwether/dist/node/dashboard/node-dashboard.js');
    const isOfZookeeper = /^(protocol|coordination|client)\/|zookeeper/;
    expect(modules.filter((name) => isOfZookeeper.test(name))).toEqual([]);
  });

  it('have readable stack traces', async () => {
    project.write(
      'fails.mjs',
      `import { Cluster } from 'bellwether';
      await Cluster.start({}).catch(({ stack }) => console.log(stack));`,
    );
    const [, url = '', line] =
      /at (?:async )?\w+\.start \((file:.*):(\d+):\d{1,3}\)/.exec(await project.run('fails.mjs')) ??
      [];
    const above = readFileSync(new URL(url), 'utf8').split('\n').slice(0, Number(line));
    expect(above.findLast((text) => text.startsWith('// '))).toBe(
      '// cluster/dist/library/cluster.js',
    );
  });

  it('let a bundle hold only what its program uses', async () => {
    await expectClientToBeSmall(project, 'bellwether/client', 'bellwether/recipes');
    const library = await minified(project, "export { Cluster } from 'bellwether';");
    expect(
      ['bellwether_app_ready', 'connectionLoss'].filter((text) => library.includes(text)),
    ).toEqual([]);
  });
});
