/* One forwarded port in front of a server of the test's own process. */
import { once } from 'node:events';
import { BlockList, connect, type Server, type Socket } from 'node:net';
import { findFreePorts } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import { createLogger } from '../../src/common/log/logger.ts';
import { ProgramPorts } from '../../src/run/forward/program-ports.ts';
import { PublicPorts } from '../../src/run/forward/public-ports.ts';
import { localPath } from '../../src/run/forward/route.ts';
import { Router } from '../../src/run/forward/router.ts';
import type { ForwardedPort, PortKind, RunSettings } from '../../src/run/settings.ts';

export async function forwardTo(program: Server, kind: PortKind) {
  const [port, target] = (await findFreePorts(2)) as [number, number];
  await once(program.listen(target, '127.0.0.1'), 'listening');
  const forwarded: ForwardedPort = { kind, listen: { address: '127.0.0.1', port }, target };
  const settings: Partial<RunSettings> = { ports: [forwarded], trustedProxies: new BlockList() };
  const log = createLogger({ level: 'error', format: 'text' }, 'test');
  const router = new Router({ waitTimeoutMs: 10_000, waitingMax: 10 }, log);
  const publicPorts = new PublicPorts(settings as RunSettings, router, log);
  const programPorts = new ProgramPorts(1, [forwarded], log);
  await publicPorts.listen();
  router.update({ type: 'running', key: '1', path: () => localPath(programPorts) });
  const clients: Socket[] = [];
  onTestFinished(async () => {
    for (const client of clients) client.destroy();
    router.update({ type: 'lost' });
    await publicPorts.close(0, new AbortController().signal);
    program.close();
  });
  const open = (): Socket => {
    clients.push(connect({ host: '127.0.0.1', port, allowHalfOpen: true }));
    return clients.at(-1)!;
  };
  return { open, publicPorts, programPorts };
}
