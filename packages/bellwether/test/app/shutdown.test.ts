import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Client } from '@bellwether/client';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { startTestServer, type TestServer } from '../../src/testing.ts';
import { ROOT } from '../docs/blocks.ts';

const require = createRequire(import.meta.url);
const SIGNAL_EXIT = {
  3: `(await import(${JSON.stringify(require.resolve('signal-exit-3'))})).default`,
  4: `(await import(${JSON.stringify(require.resolve('signal-exit'))})).onExit`,
};
const SECOND_COPY = `(await import('./copy/dist/index.js'))`;
const STOP = `process.kill(process.pid, 'SIGTERM');`;

let server: TestServer;
let directory: string;
beforeAll(async () => {
  server = await startTestServer();
  directory = mkdtempSync(join(tmpdir(), 'shutdown-'));
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
  for (const name of ['dist', 'package.json']) {
    cpSync(join(ROOT, 'packages/bellwether', name), join(directory, 'copy', name), {
      recursive: true,
    });
  }
});
afterAll(async () => {
  rmSync(directory, { recursive: true });
  await server.stop();
});

/** Runs a program to its end. Its `open` uses the test's server, which is cheaper than its own. */
async function run(test: TestContext, program: string) {
  const name = `test${test.task.id}`;
  const source = `
    import * as bellwether from 'bellwether';
    const say = (line) => void console.log(line);
    async function open({ joinCluster } = bellwether, replicaName) {
      const app = await joinCluster({ replicaName, ...${JSON.stringify({ name, servers: server.connectString, sessionTimeoutMs: 40_000 })} });
      return app.on('error', say).on('close', () => say('closed'));
    }
    ${program}`;
  writeFileSync(join(directory, `${name}.mjs`), source);
  const child = spawn(process.execPath, [`${name}.mjs`], { cwd: directory });
  test.onTestFinished(() => void child.kill('SIGKILL'));
  const [output, log] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ]);
  return { lines: output.split('\n').slice(0, -1), end: child.signalCode ?? child.exitCode, log };
}

async function membersOf(test: TestContext): Promise<readonly string[]> {
  await using client = await Client.connect(server.connectString);
  return (await client.getChildren(`/apps/test${test.task.id}/members`)).children;
}

describe.concurrent('the hand-over at a signal', { timeout: 60_000 }, () => {
  it.for([
    [3, 4, 'SIGTERM'],
    [4, 3, 'SIGINT'],
  ] as const)(
    'precedes signal-exit %i, loaded before, and %i, at %s',
    async ([first, last, end], test) => {
      const program = `
      ${SIGNAL_EXIT[first]}(() => say('clean-up'));
      await open();
      ${SIGNAL_EXIT[last]}(() => say('clean-up'));
      process.kill(process.pid, '${end}');`;
      const lines = ['closed', 'clean-up', 'clean-up'];
      expect(await run(test, program)).toEqual({ lines, end, log: '' });
    },
  );

  it.for([
    ['exits, like Next.js', 'process.exit(143);', 143, []],
    ['sends it again, like NestJS', `process.off('SIGTERM', listener); ${STOP}`, 'SIGTERM', []],
    ['closes and exits', 'await app.close(); process.exit(3);', 3, ['closed']],
    ['exits while it closes', 'app.close(); process.exit(3);', 3, []],
  ] as const)(
    'follows a listener that uses the app and %s',
    async ([, ending, end, last], test) => {
      const program = `
      process.on('SIGTERM', async function listener() {
        if (process.listenerCount('SIGTERM') > 1) return;
        say(await app.lock('l').use(() => 'served'));
        ${ending}
        say('too late');
      });
      const app = await open();
      ${STOP}`;
      expect(await run(test, program)).toEqual({ lines: ['served', ...last], end, log: '' });
      await test.expect.poll(() => membersOf(test)).toEqual([]);
    },
  );

  it.for([
    ['an item', `await app.queue('q').put(1); app.queue('q').work(job);`],
    ['a cron run', `app.cron('c', '* * * * * *', job);`],
  ] as const)('warns if the listener exits during %s', async ([, start], test) => {
    const program = `
      process.on('SIGTERM', () => process.exit(143));
      const app = await open();
      const job = () => new Promise(() => { ${STOP} });
      ${start}`;
    const { log } = await run(test, program);
    expect(log).toMatch(/^.*cuts off its running .* \(1\): call `await app.close\(\)`.*\n$/);
  });

  it('does not warn if the listener exits after the jobs have ended', async (test) => {
    const program = `
      process.on('SIGTERM', () => process.exit());
      const app = await open();
      await app.queue('q').put(1);
      await app.queue('q').use(() => say('done'));
      app.queue('q').work(say);
      ${STOP}`;
    expect(await run(test, program)).toEqual({ lines: ['done'], end: 0, log: '' });
  });

  it("runs nothing after process.exit(), except the program's listeners, which have their locks", async (test) => {
    const program = `
      const app = await open();
      const hold = await app.lock('l').acquire();
      hold.signal.onabort = () => say('aborted');
      process.on('exit', () => say(hold.isHeld));
      let isStopping = false;
      process.on('SIGTERM', () => (isStopping = true));
      ${STOP}
      while (!isStopping) await app.counter('batches').add();
      queueMicrotask(() => say('a microtask'));
      setImmediate(() => say('an immediate'));
      process.on('exit', () => say(hold.isHeld));
      try { process.exit(0); } finally { say('another batch'); }`;
    // The second listener is too new to precede the hand-over.
    expect(await run(test, program)).toEqual({ lines: ['true', 'false'], end: 0, log: '' });
  });

  it("includes a second copy of the package, which shares the first one's replica", async (test) => {
    const program = `
      const [first, again] = [await open(), await open(${SECOND_COPY})];
      say(first === again);
      await open(${SECOND_COPY}, 'further');
      ${STOP}`;
    const lines = ['true', 'closed', 'closed', 'closed'];
    expect(await run(test, program)).toMatchObject({ lines, end: 'SIGTERM' });
  });

  it('is cut short by a second signal', async (test) => {
    const program = `
      const { execSync } = await import('node:child_process');
      const app = await open();
      await app.lock('l').acquire();
      app.queue('q').take().catch(() => execSync('kill ' + process.pid));
      ${STOP}`;
    expect(await run(test, program)).toEqual({ lines: [], end: 'SIGTERM', log: '' });
  });
});

describe.concurrent('endless loops on all objects', { timeout: 60_000 }, () => {
  const OWN_LISTENER = `process.once('SIGTERM', () => app.close()); ${STOP}`;
  it.for([
    ['fail', 'a signal', STOP, ['SIGTERM']],
    ['catch', 'a signal', STOP, ['SIGTERM']],
    // A call that is refused after the hand-over is an ordinary uncaught error.
    ['fail', 'a listener', OWN_LISTENER, [0, 1]],
    ['catch', 'a listener', OWN_LISTENER, [0]],
    ['fail', 'close', 'app.close();', [1]],
    ['catch', 'close', 'app.close();', [0]],
  ] as const)(
    'that %s let %s hand over and end the process',
    async ([kind, , stop, ends], test) => {
      const program = `
      const app = await open();
      const job = app.cron('job', '@yearly', () => {});
      const work = () => app.client.sync();
      const calls = [
        () => app.queue('empty').use(work),
        () => app.queue('q').use(work),
        () => app.queue('q').put(1),
        () => app.queue('q').size(),
        () => app.lock('l').use(work),
        () => app.lock('l').use(work),
        () => app.lock('l').tryAcquire().then((hold) => hold?.release()),
        () => app.semaphore('s', 2).use(work),
        () => app.map('m').set('k', 1),
        () => app.map('m').read('k'),
        () => app.counter('c').read(),
        () => app.rateLimit('r', { limit: 1, windowMs: 1000 }).consume('k'),
        () => app.members.setMetadata(1),
        () => job.status(),
      ];
      const loops = calls.map(async (call) => {
        for (;;) await call()${kind === 'catch' ? '.catch(() => {})' : ''};
      });
      await app.lock('l').use(work);
      ${stop}
      ${kind === 'fail' ? 'await loops[0];' : ''}`;
      const { lines, end, log } = await run(test, program);
      expect(lines, log).toEqual(['closed']);
      expect(ends, log).toContain(end);
    },
  );

  it('also let a signal hand over if they use the client, a recipe or a stopped node', async (test) => {
    const program = `
      const { Lock } = await import('bellwether/recipes');
      const { startTestCluster } = await import('bellwether/testing');
      const restore = () => ({ write() {}, end() {} });
      const stateMachine = () => ({ apply() {}, query() {}, snapshot: () => [], restore });
      const nodes = await startTestCluster({ stateMachine, nodes: 1 });
      const node = nodes.node(1);
      await nodes.stop();
      const app = await open();
      const calls = [
        () => app.client.sync(),
        () => new Lock(app.client, app.root + '/own').use(() => {}),
        () => node.propose(new Uint8Array(1)),
        () => node.read(0),
        () => node.readBarrier(),
      ];
      for (const call of calls) void (async () => { for (;;) await call().catch(() => {}); })();
      ${STOP}`;
    expect(await run(test, program)).toEqual({ lines: ['closed'], end: 'SIGTERM', log: '' });
  });
});
