import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  BUILT_COMMAND,
  findFreePorts,
  isAlive,
  killNode,
  titled,
  whyNoLinux,
} from '@bellwether/testbed';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../docs/blocks.ts';
import { scratchDirectory } from '../support/scratch.ts';

const LONG = { timeout: 120_000 };
const POLL = { timeout: 50_000, interval: 20 };
const absent = ['bash', 'nohup', 'script'].find(
  (program) => spawnSync(program, ['--version']).status !== 0,
);
const missing = absent && `there is no ${absent}`;
const noLinux = whyNoLinux('/proc');

const asModule = (code: string): string =>
  `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;

/** Reports the end of the first interval of the process, which is that of the terminal's checks. */
const CHECKS_REPORTED = asModule(`
  const { setInterval: set, clearInterval: clear } = globalThis;
  let first;
  globalThis.setInterval = (...all) => ((timer) => (first ??= timer, timer))(set(...all));
  globalThis.clearInterval = (timer) => {
    if (timer === first && process.argv.includes('serve')) console.error('no more checks');
    clear(timer);
  };`);

/** A standalone server, started from a shell on a terminal. */
class OnTerminal {
  readonly #directory = scratchDirectory();
  readonly #terminal;

  /** @param prefix precedes the command, such as `nohup` */
  constructor(prefix: string, ending = 'wait') {
    const config = join(this.#directory, 'node.yaml');
    const client = { address: '127.0.0.1', port: 0 };
    const dataDir = join(this.#directory, 'data');
    writeFileSync(config, JSON.stringify({ nodeId: 1, dataDir, client }));
    const serve = `${prefix} '${process.execPath}' '${BUILT_COMMAND}' serve '${config}' 2> '${this.#file('log')}'`;
    const line = `${serve} & echo $! > '${this.#file('pid')}'; ${ending}`;
    const script = this.#file('start.sh');
    writeFileSync(script, line);
    const shell = ['-qec', `bash '${script}'`, '/dev/null'];
    // nohup leaves a file where it runs.
    this.#terminal = spawn('script', shell, { stdio: 'pipe', cwd: this.#directory });
    onTestFinished(() => killNode(this.pid));
  }

  #file(name: string): string {
    return join(this.#directory, name);
  }

  get log(): string {
    return existsSync(this.#file('log')) ? readFileSync(this.#file('log'), 'utf8') : '';
  }

  get pid(): number {
    return Number(readFileSync(this.#file('pid'), 'utf8'));
  }

  async hangUp(): Promise<void> {
    await expect.poll(() => this.log, POLL).toContain('serving=true');
    this.#terminal.kill('SIGKILL');
  }

  async ended(): Promise<void> {
    await expect.poll(() => isAlive(this.pid), POLL).toBe(false);
  }
}

describe.skipIf(missing)(titled('a server whose terminal goes', missing), LONG, () => {
  test('stops as it does on any other signal', async () => {
    const server = new OnTerminal('');
    await server.hangUp();
    await server.ended();
    expect(server.log).toContain('stopping because=SIGHUP');
    // The last line shows that its consensus was not killed, and Node.js did not abort without a
    // terminal.
    expect(server.log).toMatch(/INFO {2}serve: stopped event=stopped\n$/);
  });

  test('stops although none of its streams is the terminal', async () => {
    const server = new OnTerminal('</dev/null >/dev/null');
    await server.hangUp();
    await server.ended();
    expect(server.log).toContain('stopping because=SIGHUP');
  });

  test('reopens its logs once it has outlived a terminal that sent no signal', async () => {
    // With job control it has a process group of its own, which the kernel does not signal.
    const server = new OnTerminal(
      `set -m; NODE_OPTIONS='--import=${CHECKS_REPORTED}'`,
      'disown; read',
    );
    await server.hangUp();
    await expect.poll(() => server.log, POLL).toContain('no more checks');
    process.kill(server.pid, 'SIGHUP');
    await expect.poll(() => server.log, POLL).toContain('event=logsReopened');
  });

  test('keeps running when it was started with nohup', async () => {
    const server = new OnTerminal('nohup');
    await server.hangUp();
    // To the whole group, as a shell sends it.
    process.kill(server.pid, 'SIGHUP');
    process.kill(server.pid, 'SIGTERM');
    await server.ended();
    expect(server.log).toContain('stopping because=SIGTERM');
    expect(server.log).toMatch(/INFO {2}serve: stopped event=stopped\n$/);
  });
});

/** A shell command without a terminal, in a process group and a directory of its own. */
function startDaemon(
  command: string,
  files: Record<string, string> = {},
  more: NodeJS.ProcessEnv = {},
) {
  const launcher = `#!/bin/sh\nexec '${process.execPath}' '${BUILT_COMMAND}' "$@"\n`;
  const cwd = scratchDirectory(files);
  const path = (name: string): string => join(cwd, name);
  writeFileSync(path('bellwether'), launcher, { mode: 0o755 });
  writeFileSync(path('log'), '', { mode: 0o600 });
  const env = { ...process.env, PATH: `${cwd}:${process.env['PATH']}`, ...more };
  const child = spawn('sh', ['-c', `exec ${command} >>log 2>&1`], {
    cwd,
    env,
    detached: true,
    stdio: 'ignore',
  });
  const pid = child.pid!;
  const exited = once(child, 'exit');
  onTestFinished(() => killNode(child));
  const read = (name: string): string =>
    existsSync(path(name)) ? readFileSync(path(name), 'utf8') : '';
  return {
    pid,
    path,
    read,
    logged: (text: string, name = 'log') => expect.poll(() => read(name), POLL).toContain(text),
    rotate: (name: string, suffix = 1) => renameSync(path(name), path(`${name}.${suffix}`)),
    async stop(): Promise<void> {
      child.kill('SIGTERM');
      expect(await exited).toEqual([0, null]);
    },
  };
}

const nodeYaml = (more: object = {}) => ({
  'node.yaml': JSON.stringify({
    nodeId: 1,
    dataDir: 'data',
    client: { address: '127.0.0.1', port: 0 },
    ...more,
  }),
});

describe.skipIf(noLinux)(titled('SIGHUP without a terminal', noLinux), LONG, () => {
  test('makes a server reopen its log and its audit log, each time', async () => {
    const server = startDaemon(
      'bellwether serve node.yaml',
      nodeYaml({ audit: { file: 'audit' } }),
    );
    await server.logged('serving=true');
    await server.logged('serverStart', 'audit');
    for (const suffix of [1, 2]) {
      for (const name of ['log', 'audit']) server.rotate(name, suffix);
      process.kill(-server.pid, 'SIGHUP');
      await server.logged('event=logsReopened');
    }
    await server.stop();
    expect(server.read('log')).toMatch(/because=SIGTERM[^]*event=stopped\n$/);
    expect(statSync(server.path('log')).mode & 0o777).toBe(0o600);
    expect(server.read('audit')).toMatch(/^[^\n]*serverStop[^\n]*\n$/);
  });

  test('leaves a server on the previous files if the new ones cannot be opened', async () => {
    const server = startDaemon(
      'bellwether serve node.yaml',
      nodeYaml({ audit: { file: 'audit' } }),
    );
    await server.logged('serving=true');
    for (const name of ['log', 'audit']) {
      server.rotate(name);
      mkdirSync(server.path(name));
    }
    process.kill(server.pid, 'SIGHUP');
    await server.logged('event=auditFailed', 'log.1');
    await server.stop();
    expect(server.read('log.1')).toContain('event=logNotReopened');
    expect(server.read('audit.1')).toContain('serverStop');
  });

  test('reports no success if only the audit log cannot be reopened', async () => {
    const server = startDaemon(
      'bellwether serve node.yaml',
      nodeYaml({ audit: { file: 'audit' } }),
    );
    await server.logged('serving=true');
    server.rotate('audit');
    mkdirSync(server.path('audit'));
    process.kill(server.pid, 'SIGHUP');
    await server.logged('event=auditFailed');
    await server.stop();
    expect(server.read('log')).not.toContain('event=logsReopened');
  });

  test.for([
    ['before the node needs it', ''],
    ['after the node has written to it', 'readSync(3, Buffer.alloc(1));'],
  ])('replaces a consensus process that it ends %s', async ([, wait]) => {
    // Runs before the consensus process has a handler, and only in the first one.
    const hangUp = asModule(`
      import { existsSync, readSync, writeFileSync } from 'node:fs';
      if (process.argv[1].includes('consensus-process') && !existsSync('signalled')) {
        writeFileSync('signalled', '');
        ${wait}
        process.kill(-process.ppid, 'SIGHUP');
      }`);
    const server = startDaemon('bellwether serve node.yaml', nodeYaml(), {
      NODE_OPTIONS: `--import=${hangUp}`,
    });
    await server.logged('serving=true');
    expect(existsSync(server.path('signalled'))).toBe(true);
    await server.stop();
  });

  test("reaches the server through the image's entry point", async () => {
    const entry = join(ROOT, 'deploy/container/entrypoint.sh');
    // The script reads the process table through tr, and must not see the nodes of other tests.
    const server = startDaemon(`sh '${entry}' serve node.yaml`, nodeYaml());
    writeFileSync(server.path('tr'), '#!/bin/sh\n', { mode: 0o755 });
    await server.logged('serving=true');
    process.kill(server.pid, 'SIGHUP');
    await server.logged('event=logsReopened');
    await server.stop();
  });

  test('makes `dev` and `watch` reopen their logs', async () => {
    const [port] = await findFreePorts(1);
    const dev = startDaemon(`bellwether dev --nodes 1 --port ${port} --data data`);
    await dev.logged('ready');
    const server = `--server 127.0.0.1:${port}`;
    const watch = startDaemon(`bellwether watch /a ${server}`);
    const run = (command: string) =>
      spawnSync(dev.path('bellwether'), `${command} ${server}`.split(' '));
    run('create /a x');
    await expect.poll(() => (run('set /a y'), watch.read('log')), POLL).toContain('/a');
    dev.rotate('data/node-1/log.txt');
    watch.rotate('log');
    for (const { pid } of [dev, watch]) process.kill(pid, 'SIGHUP');
    await dev.logged('event=logsReopened', 'data/node-1/log.txt');
    await expect.poll(() => existsSync(watch.path('log')), POLL).toBe(true);
    run('delete /a');
    await watch.logged('deleted');
    await watch.stop();
    await dev.stop();
  });

  test('makes `follow` reopen its log', async () => {
    const [peerPort, port, oldPort, electionPort] = (await findFreePorts(4)).toSorted(
      (a, b) => a - b,
    );
    const peers = [{ id: 1, host: '127.0.0.1', port: peerPort }];
    const command = `bellwether follow 127.0.0.1:${oldPort}:${electionPort} --secret-file secret --config node.yaml --port-offset=${port! - peerPort!}`;
    const follow = startDaemon(command, { ...nodeYaml({ peers }), secret: 'a'.repeat(32) });
    await follow.logged('waiting for the takeover command');
    follow.rotate('log');
    process.kill(follow.pid, 'SIGHUP');
    await follow.logged('event=logsReopened');
    await follow.stop();
  });
});
