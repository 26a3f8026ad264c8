/* The ports in front of a program that serves one connection at a time. No timer ends a wait. */
import { once } from 'node:events';
import { Agent, createServer } from 'node:http';
import { BlockList, createServer as createTcpServer } from 'node:net';
import { findFreePorts } from '@bellwether/testbed';
import { beforeEach, expect, it, vi } from 'vitest';
import { createLogger } from '../../src/common/log/logger.ts';
import { ProgramPorts } from '../../src/run/forward/program-ports.ts';
import { PublicPorts } from '../../src/run/forward/public-ports.ts';
import { localPath } from '../../src/run/forward/route.ts';
import { Router } from '../../src/run/forward/router.ts';
import { FORWARD_LIMITS } from '../../src/run/limits.ts';
import type { ForwardedPort, RunSettings } from '../../src/run/settings.ts';
import { call } from './supervisors.ts';

/** Answers with the number of the connection. */
function serialProgram() {
  let served = 0;
  let turn: Promise<unknown> = Promise.resolve();
  const http = createServer({ keepAliveTimeout: 0 }, (_, response) => response.end(`${served}`));
  return createTcpServer({ pauseOnConnect: true }, (socket) => {
    turn = turn.then(() => {
      served += 1;
      http.emit('connection', socket.resume());
      return new Promise((resolve) => socket.once('close', resolve));
    });
  });
}

let ask: (method: string, agent?: Agent) => Promise<string>;
let keeping: Agent;

beforeEach(async () => {
  const [port, target] = (await findFreePorts(2)) as [number, number];
  const program = serialProgram().listen(target, '127.0.0.1');
  await once(program, 'listening');
  const forwarded: ForwardedPort = { kind: 'http', listen: { address: '127.0.0.1', port }, target };
  const settings: Partial<RunSettings> = { ports: [forwarded], trustedProxies: new BlockList() };
  const log = createLogger({ level: 'error', format: 'text' }, 'test');
  const router = new Router({ waitTimeoutMs: 1_000, waitingMax: 10 }, log);
  const ports = new PublicPorts(settings as RunSettings, router, log);
  await ports.listen();
  const path = () => localPath(new ProgramPorts(1, [forwarded], log));
  router.update({ type: 'running', key: '1', path });
  keeping = new Agent({ keepAlive: true, maxSockets: 1 });
  ask = async (method, agent) => (await call(port, '/', { method, agent: agent ?? false })).body;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  return async () => {
    vi.useRealTimers();
    keeping.destroy();
    router.update({ type: 'lost' });
    await ports.close(0, new AbortController().signal);
    program.close();
  };
});

it("a client's write does not wait for the connection of its own reads", async () => {
  const answers = [];
  for (const method of ['GET', 'GET', 'POST', 'GET']) answers.push(await ask(method, keeping));
  expect(answers).toEqual(['1', '1', '2', '3']);
});

it('a client that has left holds up no other', async () => {
  expect([await ask('GET'), await ask('POST')]).toEqual(['1', '2']);
  expect(await ask('GET', keeping)).toBe('3');
  keeping.destroy();
  expect(await ask('POST')).toBe('4');
});

it('a client that keeps reading does not shut the others out', async () => {
  await ask('GET', keeping);
  const write = ask('POST');
  vi.advanceTimersByTime(FORWARD_LIMITS.reuseMs - 1);
  expect(await ask('GET', keeping)).toBe('1');
  vi.advanceTimersByTime(1);
  expect(await write).toBe('2');
});
