import type { Socket } from 'node:net';
import type { ScriptHost } from '@bellwether/cluster/internal';
import type { ProcessLimits } from '../../../node/resources/budgets.ts';
import { SCRIPT_LIMITS } from '../limits.ts';
import type { ScriptServer, ServingReplica } from './script-server.ts';

/** Loads the code that serves scripts when the first one connects. */
export class ScriptGate implements ScriptHost {
  readonly #replica: ServingReplica;
  readonly #readLimits: (() => ProcessLimits) | undefined;
  #connectionsMax: number | undefined;
  #server: ScriptServer | undefined;

  constructor(replica: ServingReplica, readLimits: (() => ProcessLimits) | undefined) {
    this.#replica = replica;
    this.#readLimits = readLimits;
  }

  get server(): ScriptServer | undefined {
    return this.#server;
  }

  /** Streams have a limit of their own. */
  connectionsMax(): number {
    return this.#scriptsMax() + this.#replica.streams.accepted;
  }

  #scriptsMax(): number {
    return (this.#connectionsMax ??= connectionsWithin(this.#readLimits?.()));
  }

  accept(greeting: unknown, socket: Socket, answer: (welcome: object) => void): void {
    const accept = async (): Promise<void> => {
      const { ScriptServer } = await import('./script-server.ts');
      this.#server ??= new ScriptServer(this.#replica, this.#scriptsMax());
      this.#server.accept(greeting, socket, answer);
    };
    accept().catch((error: unknown) => {
      socket.destroy();
      this.#replica.log.error('cannot serve a script', { error });
    });
  }
}

function connectionsWithin(limits: ProcessLimits | undefined): number {
  const { memoryBytes = Infinity, descriptors = Infinity } = limits ?? {};
  const { connectionsMax, memoryBytesPerConnection, descriptorShare } = SCRIPT_LIMITS;
  const affordable = Math.min(
    memoryBytes / memoryBytesPerConnection,
    descriptors * descriptorShare,
  );
  return Math.min(connectionsMax, Math.floor(affordable));
}
