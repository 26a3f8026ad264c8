import type { Socket } from 'node:net';
import {
  Client,
  type ClientOptions,
  type Transport,
  type TransportHandlers,
} from '@bellwether/client';
import { NODE_LIMITS } from '../../../node/limits.ts';
import { innerRuntime } from '../../../zookeeper/dashboard/inner-client.ts';
import { ClusterLease } from './cluster-lease.ts';
import type { Accepted, Refused, Replicas } from './replicas.ts';

/** The client resolves this name before each round of attempts. It never reaches DNS. */
const ALL_REPLICAS = 'replicas.invalid';

/** A client of the embedded servers. They grant it no lease, so its holds last as with any server. */
export function sessionClient(replicas: Replicas, first: Accepted, options: ClientOptions): Client {
  const lease = first.welcome.isDurable ? undefined : new ClusterLease();
  const discover = async () => {
    const addresses = await replicas.addresses();
    lease?.onListed(addresses);
    return addresses.map((target) => ({ target, priority: 0 }));
  };
  const dial = (address: Accepted['address'], handlers: TransportHandlers): Transport => {
    const service = { service: 'session', sessionId: Number(client.sessionId) } as const;
    return transportOf(handlers, async (signal) => {
      const outcome = await replicas.dial(address, service, signal);
      lease?.onDialled(outcome);
      return outcome;
    });
  };
  const client: Client = new Client(ALL_REPLICAS, {
    ...options,
    tickMs: NODE_LIMITS.tickMs,
    runtime: {
      ...innerRuntime((handlers) => dial(first.address, handlers)),
      dial: (target, handlers) =>
        dial(target.host === ALL_REPLICAS ? first.address : target, handlers),
      hasOneServer: false,
      discover,
      ...(lease && { lease }),
    },
  });
  return client.on('state', (state) => state === 'connected' && lease?.onSession());
}

function transportOf(
  handlers: TransportHandlers,
  dial: (signal: AbortSignal) => Promise<Accepted | Refused>,
): Transport {
  const ended = new AbortController();
  let socket: Socket | undefined;
  const destroy = (): void => {
    ended.abort();
    socket?.destroy();
  };
  const onClosed = (reason: Error): void => {
    if (ended.signal.aborted) return;
    destroy();
    handlers.onClosed(reason);
  };
  const onOutcome = (outcome: Accepted | Refused): void => {
    if (!('socket' in outcome)) return onClosed(new Error(outcome.message));
    socket = outcome.socket;
    if (ended.signal.aborted) return destroy();
    socket.on('error', onClosed).once('close', () => onClosed(new Error('connection closed')));
    socket.on('data', (chunk: Buffer) => ended.signal.aborted || handlers.onData(chunk)).resume();
    handlers.onConnected();
  };
  void dial(ended.signal).then(onOutcome);
  return { write: (bytes, onWritten) => void socket!.write(bytes, () => onWritten()), destroy };
}
