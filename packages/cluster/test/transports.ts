import type { NodeId } from '@bellwether/raft';
import { findFreePorts } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import { TcpTransport, type TcpTransportOptions } from '../src/shared/transport/tcp-transport.ts';
import { Recorder } from './recorder.ts';
import { Signal } from './support.ts';

export const HOST = '127.0.0.1';

/** Transports on loopback, with the ids 1 to `count`. */
export async function transports(count: number) {
  const ports = await findFreePorts(count);
  const members = ports.map((port, i) => ({ id: i + 1, host: HOST, port }));
  const signal = new Signal();
  const events: string[] = [];
  const start = async (id: NodeId, options: Partial<TcpTransportOptions> = {}, peers = members) => {
    const recorder = new Recorder(signal);
    const onEvent = (text: string, { event }: { event: string }): void => {
      if (event === 'portOpened') return;
      events.push(`${id}: ${text}`);
      signal.changed();
    };
    const own = { id, clusterId: 'c', listenOn: members[id - 1], onEvent, ...options };
    const transport = new TcpTransport(own, recorder);
    transport.setPeers(peers);
    onTestFinished(() => transport.close());
    await transport.listen();
    return { id, transport, recorder };
  };
  type Node = Awaited<ReturnType<typeof start>>;
  const connected = (one: Node, two: Node): Promise<void> =>
    signal.until(() => one.transport.isConnected(two.id) && two.transport.isConnected(one.id));
  const logged = (text: string): Promise<void> =>
    signal.until(() => events.some((event) => event.includes(text)));
  return { start, connected, logged, events, members };
}
