import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { BUILT_COMMAND, findFreePorts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../docs/blocks.ts';
import { ServerProcess } from '../interop/server-process.ts';
import { scratchDirectory } from '../support/scratch.ts';

const SCRIPTS = join(ROOT, 'deploy/container');
const ENTRYPOINT = join(SCRIPTS, 'entrypoint.sh');

/** The image's directories and commands, with `bellwether` as the given shell command. */
function image(bellwether: string, files: Readonly<Record<string, string>> = {}) {
  const home = scratchDirectory({
    'bin/bellwether': `#!/bin/sh\n${bellwether} "$@"\n`,
    // The scripts read the process table through tr, and must not see the nodes of other tests.
    'bin/tr': '#!/bin/sh\n',
    ...files,
  });
  for (const name of ['bellwether', 'tr']) chmodSync(join(home, 'bin', name), 0o755);
  for (const name of ['conf', 'data', 'log']) mkdirSync(join(home, name), { recursive: true });
  symlinkSync(join(SCRIPTS, 'zkServer.sh'), join(home, 'bin/zkServer.sh'));
  symlinkSync(join(SCRIPTS, 'nc.cjs'), join(home, 'bin/nc'));
  const recipe = readFileSync(join(ROOT, 'deploy/Containerfile'), 'utf8');
  const defaults = [...recipe.matchAll(/(ZOO_\w+)=(\S+)/g)].map(([, name, value]) => [name, value]);
  const env = {
    ...(Object.fromEntries(defaults) as NodeJS.ProcessEnv),
    PATH: `${home}/bin:${process.env['PATH']}`,
    ZOO_CONF_DIR: `${home}/conf`,
    ZOO_DATA_DIR: `${home}/data`,
    ZOO_DATA_LOG_DIR: `${home}/log`,
  };
  const run = (...args: readonly string[]) => {
    const { status, stdout, stderr } = spawnSync('sh', args, { env, encoding: 'utf8' });
    return { status, output: (stdout + stderr).replaceAll(home, '') };
  };
  return { home, env, run };
}

describe.runIf(process.platform === 'linux')(
  'the scripts of the image',
  { timeout: 60_000 },
  () => {
    it.each([
      ['', 'serve /data/generated.cfg'],
      ['serve /my/node.yaml', 'serve /my/node.yaml'],
      ['serve --log-level debug /my/node.yaml', 'serve /my/node.yaml --log-level debug'],
      ['serve --log-format json --check', 'serve /data/generated.cfg --log-format json --check'],
      ['--log-level=warn', 'serve /data/generated.cfg --log-level=warn'],
      ['bellwether serve /my/node.yaml', 'serve /my/node.yaml'],
      ['zkServer.sh start-foreground', 'serve /data/generated.cfg'],
      ['bin/zkServer.sh start-foreground other.cfg', 'serve /conf/other.cfg'],
      ['health --json', 'health --json'],
      ['--version', '--version'],
      ['echo other', 'other'],
      ['serve a.yaml b.yaml', 'bellwether: serve takes one configuration, not a.yaml and b.yaml'],
    ])('run the command "%s" as "%s"', (command, expected) => {
      const { run } = image('echo', { 'conf/other.cfg': '' });
      expect(run(ENTRYPOINT, ...command.split(' ').filter(Boolean)).output).toBe(`${expected}\n`);
    });

    it('start no node when the given configuration is missing', () => {
      const { home, run } = image(`exec ${process.execPath} ${BUILT_COMMAND}`);
      const { status, output } = run(ENTRYPOINT, 'serve', `${home}/missing.cfg`);
      expect({ status, output }).toEqual({
        status: 2,
        output: expect.stringContaining('missing.cfg') as string,
      });
      expect(existsSync(join(home, 'data/myid'))).toBe(false);
    });

    it('answer the health checks of compose files for ZooKeeper', async () => {
      const [port] = await findFreePorts(1);
      const { env, run } = image(`exec ${process.execPath} ${BUILT_COMMAND}`, {
        'conf/node.yaml': `{ nodeId: 1, dataDir: d, client: { port: ${port} }, fourLetterWords: ['*'] }`,
      });
      const check = (script: string) => run('-c', script);
      expect(check('zkServer.sh status').status).toBe(1);
      expect(check(`nc -z localhost ${port}`).status).toBe(1);
      const node = new ServerProcess(['sh', '-c', 'exec zkServer.sh start-foreground'], env);
      onTestFinished(() => node.end('SIGTERM'));
      await node.waitForOutput(/serving=true/);
      expect(check('zkServer.sh status')).toEqual({ status: 0, output: 'Mode: standalone\n' });
      expect(check(`nc -vz 127.0.0.1 ${port}`).status).toBe(0);
      expect(check(`echo ruok | nc -w 20 localhost ${port}`)).toEqual({
        status: 0,
        output: 'imok',
      });
      expect(check(`echo srvr | nc -q1 localhost ${port}`).output).toContain('Mode: standalone');
      expect(check(`nc -l ${port}`)).toMatchObject({ status: 2 });
    });
  },
);
