import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { findFreePorts, stopUnderTraffic } from '@bellwether/testbed';
import { describe, it } from 'vitest';
import { blockOf, ROOT } from './blocks.ts';

const PAGE = 'docs/guides/shutdown.md';
const GIVEN = `
  import express from 'express';
  import Fastify from 'fastify';
  import { text } from 'node:stream/consumers';
  const work = () => app.lock(String(Math.random())).use(() => app.counter('c').add());
  const plain = (request, response) =>
    text(request).then(work).catch(() => (response.statusCode = 500)).then(() => response.end());
  const routes = async (server) => void server.post('/', work);`;

describe.concurrent(`the program of ${PAGE}`, { timeout: 60_000 }, () => {
  it.for([
    ['node:http', '// With node:http', 'plain', 'SIGTERM'],
    ['Express', '// With node:http', 'express().use(plain)', 'SIGINT'],
    ['Fastify', '// With Fastify', 'undefined', 'SIGTERM'],
  ] as const)(
    'for %s answers all its requests, and ends',
    async ([, begin, handle, signal], test) => {
      const [port] = await findFreePorts(1);
      const program = blockOf(PAGE, begin)
        .replace('listen(3000', `listen(${port}, '127.0.0.1'`)
        .replace(/port: 3000, host: '[^']+'/, `port: ${port}, host: '127.0.0.1'`);
      const source = `${GIVEN} const handle = ${handle};\n${program}\nsetImmediate(console.log);`;
      const child = spawn(process.execPath, ['--input-type=module', '--eval', source], {
        cwd: ROOT,
        env: { ...process.env, BELLWETHER_DATA_DIR: ':memory:' },
      });
      test.onTestFinished(() => void child.kill('SIGKILL'));
      await once(child.stdout, 'data');
      const stop = () => (child.kill(signal), once(child, 'exit'));
      test.expect(await stopUnderTraffic(`http://127.0.0.1:${port}/`, stop)).toEqual([200]);
      test.expect(child.exitCode).toBe(0);
    },
  );
});
