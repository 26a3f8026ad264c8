import { createServer, isIPv4, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { plainAddress } from '../../common/addresses.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import type { ForwardedPort } from '../settings.ts';
import type { ConnectionBudget } from './connection-budget.ts';
import { destinationOf } from './program-ports.ts';
import { isRemote } from './remote-clients.ts';
import type { Router, Traveller } from './router.ts';
import { reset, splice } from './splice.ts';

/** A connection waits until the program accepts it. From then on it is never moved or repeated. */
export function createTcpPort(
  port: ForwardedPort,
  router: Router,
  budget: ConnectionBudget,
): Server {
  const keepAliveInitialDelay = FORWARD_LIMITS.keepAliveMs;
  const options = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay };
  return createServer(options, (client) => {
    if (!budget.admit(client)) return;
    const preface = port.kind === 'proxy' ? proxyLine(client) : undefined;
    const destination = { ...destinationOf(port), isRemote: isRemote(client) };
    const onConnected = (program: Duplex): void => {
      router.forget(traveller);
      if (preface !== undefined) program.write(preface);
      splice(client, program);
    };
    const traveller: Traveller = {
      onRoute(route) {
        const onFailed = ({ message }: Error): void =>
          void (client.destroyed || router.wait(traveller, message));
        route.connect(destination).then(onConnected, onFailed);
      },
      onRefused: () => reset(client),
    };
    client.on('error', () => undefined).once('close', () => router.forget(traveller));
    router.send(traveller);
  });
}

/** Version 1 of HAProxy's PROXY protocol. */
function proxyLine({ remoteAddress, remotePort, localAddress, localPort }: Socket): string {
  if (remoteAddress === undefined || localAddress === undefined) return 'PROXY UNKNOWN\r\n';
  const [from, to] = [remoteAddress, localAddress].map((it) => plainAddress(it.replace(/%.*/, '')));
  return `PROXY ${isIPv4(from!) ? 'TCP4' : 'TCP6'} ${from} ${to} ${remotePort} ${localPort}\r\n`;
}
