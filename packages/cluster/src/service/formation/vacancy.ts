import { connect } from 'node:net';
import type { Address, ProbeResult } from './announcement.ts';

/**
 * Finds out why a port of this machine has refused a connection, by binding an outgoing socket to
 * it. That fails if a process listens there behind a firewall. On Linux it does not keep a process
 * from starting to listen; elsewhere it might, so the refusal is trusted, but proves nothing.
 */
export function explainLocalRefusal({ host, port }: Address): Promise<ProbeResult> {
  if (process.platform !== 'linux') return Promise.resolve('foreign');
  return new Promise((resolve) => {
    // Nothing can listen on port 0.
    const socket = connect({ host, port: 0, localAddress: host, localPort: port, timeout: 200 });
    const end = (result: ProbeResult): void => {
      socket.destroy();
      resolve(result);
    };
    socket.once('error', ({ syscall }: NodeJS.ErrnoException) => {
      end(syscall === 'connect' ? 'vacant' : 'refused');
    });
    socket.once('connect', () => end('vacant')).once('timeout', () => end('vacant'));
  });
}
