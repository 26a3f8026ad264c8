import type { Socket } from 'node:net';
import { type Destination, ProgramPorts } from './forward/program-ports.ts';
import { reset } from './forward/splice.ts';

/** Ports whose connections can be ended although the program lives on. */
export class InstancePorts extends ProgramPorts {
  readonly #open = new Set<Socket>();

  override async connect(destination: Destination, signal: AbortSignal): Promise<Socket> {
    const socket = await super.connect(destination, signal);
    this.#open.add(socket);
    return socket.once('close', () => this.#open.delete(socket));
  }

  /** A reset keeps either end from taking a part for the whole. */
  cut(): void {
    for (const socket of this.#open) reset(socket);
  }
}
