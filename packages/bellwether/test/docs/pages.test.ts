import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts, titled } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { TestNode } from '../interop/test-node.ts';
import { outcomeOf } from '../support/outcome.ts';
import { readBlocks, type Block } from './blocks.ts';
import { Programs } from './programs.ts';
import { commandsIn, tryCommand, type TestServer } from './shell.ts';

/*
 * Tests every code block of every page. Programs are compiled against the built packages, and some
 * are run. Commands run against a test server, or have their arguments checked. Configurations are
 * validated. A block that cannot run is preceded by <!-- not run: WHY -->. `text` blocks are
 * diagrams and program output.
 */

/** Blocks that have their own test, identified by their first characters. */
const ELSEWHERE: readonly (readonly [page: string, language: string, begin: RegExp])[] = [
  ['docs/concepts/availability.md', 'console', /^\$ bellwether plan/],
  ['docs/guides/bundling.md', 'js', /^\/\/ \S+\.js\n/],
  ['docs/guides/bundling.md', 'ts', /^\/\/ \S+\.ts\n/],
  ['docs/guides/client.md', 'js', /^/],
  ['docs/reference/commands.md', 'sh', /^bellwether/],
  ['docs/operating/deploy.md', 'haproxy', /^/],
  ['docs/operating/upgrade.md', 'sh', /^find data/],
  ['docs/guides/durable-state.md', 'js', /^\/\/ \S+\.js\n/],
  ['docs/guides/embedding.md', 'js', /^\/\/ \S+\.js\n/],
  ['docs/guides/embedding.md', 'sh', /^(?:mkdir accounts|node node\.js 1)/],
  ['docs/operating/membership.md', 'console', /^\$ zkCli\.sh/],
  ['docs/guides/recipes.md', 'js', /^/],
  ['docs/guides/recipes.md', 'sql', /^/],
  ['docs/operating/recovery.md', 'js', /^/],
  ['docs/operating/recovery.md', 'sh', /^/],
  ['docs/operating/security.md', 'sh', /^curl --cacert/],
  ['docs/start/application.md', 'js', /^/],
  ['docs/start/application.md', 'sh', /^/],
  ['docs/start/run.md', 'js', /^/],
  ['docs/start/run.md', 'sh', /^/],
  ['docs/start/server.md', 'js', /^/],
  ['docs/start/server.md', 'sh', /^/],
  ['docs/guides/testing.md', 'js', /^\/\/ \S+js\n/],
  ['docs/guides/testing.md', 'ts', /^\/\/ \S+\.ts\n/],
];

/** Pages whose programs run: they reach no server but the test's. All others are compiled only. */
const RUN: ReadonlySet<string> = new Set([
  'packages/availability/README.md',
  'packages/zookeeper-files/README.md',
  'packages/basics/README.md',
  'packages/client/README.md',
  'docs/guides/shared-data.md',
]);
const isElsewhere = ({ page, language, code }: Block): boolean =>
  ELSEWHERE.some((each) => each[0] === page && each[1] === language && each[2].test(code));
const blocks = readBlocks().filter((block) => block.language !== 'text' && !isElsewhere(block));
const SECRET = 'the secret of these pages';
const GIVEN = 'names that a fragment does not declare stand before it: <!-- given: NAME, NAME -->';
const isProgram = ({ language }: Block): boolean => language === 'js' || language === 'ts';

describe('every block of the pages', () => {
  let node: TestNode;
  let directory: string;
  let server: TestServer;
  let programs: Programs;

  beforeAll(async () => {
    const [clients, admin] = await findFreePorts(2);
    directory = mkdtempSync(join(tmpdir(), 'bellwether-pages-'));
    const config = join(directory, 'node.yaml');
    writeFileSync(
      config,
      `{ nodeId: 1, dataDir: ., client: { port: ${clients} }, admin: { port: ${admin} } }`,
    );
    mkdirSync(join(directory, 'data'));
    writeFileSync(join(directory, 'data', 'myid'), '1\n');
    node = new TestNode(1, clients!, config);
    node.start();
    await node.waitUntilServing();
    server = { clients: node.address, admin: `127.0.0.1:${admin}`, directory };
    const compiled = blocks.filter((block) => isProgram(block) && block.notRun === undefined);
    programs = new Programs(compiled, directory, server.clients);
  }, 60_000);
  afterAll(async () => {
    await node.kill();
    rmSync(directory, { recursive: true, force: true });
  });

  for (const block of blocks) {
    if (block.notRun !== undefined) it.skip(titled(block.place, 'marked "not run" in their pages'));
    else it(block.place, () => tryBlock(block));
  }

  async function tryBlock(block: Block): Promise<void> {
    const { language } = block;
    if (isProgram(block)) return tryProgram(block);
    if (language === 'sh' || language === 'console') return tryCommands(block);
    if (language === 'yaml' || language === 'properties') return tryConfiguration(block);
    throw new Error(`"${language}": nothing runs that; drawings and output are of the kind "text"`);
  }

  async function tryProgram(block: Block): Promise<void> {
    expect(programs.validateScenario(block), GIVEN).toEqual([]);
    if (RUN.has(block.page)) expect(programs.run(block)).toBe('');
  }

  async function tryCommands({ code, language }: Block): Promise<void> {
    const shown = code.split('\n').filter((line) => language === 'sh' || line.startsWith('$ '));
    for (const command of commandsIn(shown.join('\n'))) {
      const said = await tryCommand(command, server);
      if (language === 'console' && said !== '') expect(headOf(code)).toBe(headOf(said));
    }
  }

  async function tryConfiguration({ code, language }: Block): Promise<void> {
    // A page may show some settings only.
    const whole = /^nodeId:|^dataDir=/m.test(code) ? code : `nodeId: 1\ndataDir: d\n${code}`;
    const ours = whole.replace(/(?<=^dataDir[=:] ?)\S+/m, join(directory, 'data'));
    const file = join(directory, language === 'yaml' ? 'page.yaml' : 'page.cfg');
    writeFileSync(file, ours);
    writeFileSync(join(directory, 'secret'), SECRET);
    // A zoo.cfg has no setting for it.
    if (language === 'properties') vi.stubEnv('BELLWETHER_SECRET', SECRET);
    const outcome = await outcomeOf('serve', file, '--check').finally(() => vi.unstubAllEnvs());
    expect(outcome.code, outcome.err).toBe(0);
  }
});

/** The column headings of a table, which a page must show exactly as the command does. */
function headOf(text: string): string | undefined {
  const line = text
    .split('\n')
    .find((each) => !each.startsWith('$') && /\S {2,}\S+ {2,}\S/.test(each));
  return line?.trim().replaceAll(/ {2,}/g, '  ');
}
