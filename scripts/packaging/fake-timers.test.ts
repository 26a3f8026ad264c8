import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { output, ROOT } from './manifests.ts';
import { prepared } from './prepared.ts';
import { EmptyProject } from './project.ts';
import { freePort, serve } from './servers.ts';

const tools = await prepared('tools');
const project = new EmptyProject({ private: true, jest: { testMatch: ['**/fakes-jest.cjs'] } });
const { directory } = project;

const COMMANDS = {
  vitest: ['node_modules/vitest/vitest.mjs', 'run'],
  'Jest, modern and legacy': ['node_modules/jest/bin/jest.js', '--json'],
  'node:test': ['--test-reporter=tap', 'fakes-node.cjs'],
  '@sinonjs/fake-timers': ['fakes-sinon.cjs'],
};

beforeAll(async () => {
  cpSync(new URL('testdata/host', import.meta.url), directory, { recursive: true });
  await project.copyInstalled('bellwether');
  project.link('jest', tools);
  project.link('@sinonjs/fake-timers', tools);
  project.link('vitest', ROOT);
  project.write('vitest.config.mjs', `export default { test: { include: ['fakes-vitest.mjs'] } };`);
});
afterAll(() => project.remove());

it.each(Object.entries(COMMANDS))(
  'the fake timers of %s neither stop nor expire anything',
  async (_tool, command) => {
    const CLIENT_PORT = String(await freePort());
    const dev = ['dev', '--nodes', '1', '--port', CLIENT_PORT, '--data', `data-${CLIENT_PORT}`];
    await serve(join(directory, 'node_modules/.bin/bellwether'), dev, directory, /^dashboard: /m);
    for (const FAKE_FROM of ['import', 'start']) {
      const env = { CLIENT_PORT, FAKE_FROM, FREE_PORT: String(await freePort()), NO_COLOR: '1' };
      const printed = await output(process.execPath, command, directory, env);
      expect(printed).toMatch(/1 passed|# pass 1|"numPassedTests":2/);
    }
  },
);
