/* The accepting end of the tunnels from other replicas. */
import type { Socket } from 'node:net';
import { decodeRecord } from '../../objects/app-znodes.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import type { ProgramPorts } from './program-ports.ts';
import { splice } from './splice.ts';
import { FRAME, Tunnel } from './tunnel.ts';
import type { Network } from './tunnel-pool.ts';

export interface OpenRequest {
  readonly token: number;
  readonly port: number;
}

/** @param current the ports of the instance that runs here, if any */
export function serveTunnel(
  socket: Socket,
  current: () => ProgramPorts | undefined,
  network: Network,
): void {
  const tunnel = new Tunnel(socket);
  let markEndless: (() => void) | undefined;
  const open = async (body: string): Promise<void> => {
    const { token, port = 0 } = decodeRecord<OpenRequest>(Buffer.from(body)) ?? {};
    const ports = current();
    if (ports === undefined || ports.token !== token) throw new Error('the program has stopped');
    const program = await ports.connect(port, AbortSignal.timeout(FORWARD_LIMITS.dialMsMax));
    if (socket.destroyed) return void program.destroy();
    markEndless = () => ports.markEndless(program);
    tunnel.send(FRAME.accept);
    splice(tunnel.begin(), program);
  };
  const relay = async (address: string): Promise<void> => {
    const onward = await network.connect(address, AbortSignal.timeout(FORWARD_LIMITS.dialMsMax));
    tunnel.send(FRAME.accept);
    splice(tunnel.detach(), onward);
  };
  const refuse = (error: Error): void => void tunnel.send(FRAME.refuse, error.message);
  tunnel.onControl = (type, body) => {
    if (type === FRAME.open) open(body).catch(refuse);
    else if (type === FRAME.relay) relay(body).catch(refuse);
    else if (type === FRAME.endless) markEndless?.();
    else refuse(new Error('the active replica has an older release of Bellwether'));
  };
}
