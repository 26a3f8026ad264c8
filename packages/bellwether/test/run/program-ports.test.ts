import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { text } from 'node:stream/consumers';
import { titled, whyNoLinux } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { createLogger } from '../../src/common/log/logger.ts';
import { ProgramPorts } from '../../src/run/forward/program-ports.ts';

const hasAddress = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.family === 'IPv4' && !each.internal);
const WHY_NOT = whyNoLinux('"bellwether run"') ?? (hasAddress ? undefined : 'only loopback');

it.skipIf(WHY_NOT)(titled('only a local TCP client seems to be local', WHY_NOT), async () => {
  const server = createServer((socket) => socket.end(socket.remoteAddress!)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port: target } = server.address() as AddressInfo;
  const log = createLogger({ level: 'error', format: 'text' }, 'test');
  const listen = { address: undefined, port: 80 };
  const ports = new ProgramPorts(1, [{ listen, target, kind: 'tcp' }], log);
  const { signal } = new AbortController();
  const seenAs = async (isRemote: boolean) =>
    text(await ports.connect({ port: 80, target, kind: 'tcp', isRemote }, signal));
  expect(await seenAs(false)).toBe('127.0.0.1');
  expect(await seenAs(true)).toMatch(/^(?!127\.)\d+\./);
});
