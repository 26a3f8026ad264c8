import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { System } from './ensemble.ts';
import { NODES } from './limits.ts';
import type { PeerPlan } from './zoo-config.ts';

/**
 * Adds `delayMs` in each direction between the servers, using relays in this process. The result
 * serves one ensemble, and the relays run until the process exits.
 */
export async function atDistance(system: System, delayMs: number): Promise<System> {
  let peers: readonly PeerPlan[] = [];
  const relays = Array.from({ length: NODES }, (_, at) => openRelay(() => peers[at]!, delayMs));
  const ports = await Promise.all(relays);
  return {
    ...system,
    config: (plan) => {
      peers = plan.peers;
      const seen = peers.map((peer, at) =>
        peer.id === plan.id ? peer : { ...peer, peerPort: ports[at]! },
      );
      return system.config({ ...plan, peers: seen });
    },
  };
}

async function openRelay(target: () => PeerPlan, delayMs: number): Promise<number> {
  const server = createServer({ noDelay: true }, (caller) => {
    const called = connect({ host: target().address, port: target().peerPort, noDelay: true });
    passOn(caller, called, delayMs);
    passOn(called, caller, delayMs);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Order is preserved, because timers with the same delay fire in the order they were set. */
function passOn(from: Socket, to: Socket, delayMs: number): void {
  from.on('data', (chunk) => setTimeout(() => to.write(chunk), delayMs));
  from.on('close', () => setTimeout(() => to.end(), delayMs));
  from.on('error', () => undefined);
}
