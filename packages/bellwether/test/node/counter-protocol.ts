import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { lookupIn, names } from '@bellwether/basics';
import type { CommittedBatch } from '@bellwether/cluster/internal';
import { counter } from '../../src/node/metrics/metric.ts';
import { prometheusText } from '../../src/node/metrics/prometheus-text.ts';
import type { NodeConfig } from '../../src/node/node-config.ts';
import type { AdminAccess, ClientLoad, ProtocolService } from '../../src/node/protocol-service.ts';
import type { Protocol } from '../../src/node/protocol.ts';
import type { Replica } from '../../src/node/replica.ts';
import type { Server } from '../../src/remote/ask-word.ts';
import { dialServer } from '../../src/remote/dial-server.ts';
import type { NodeView, Starting } from '../../src/remote/reports/node-view.ts';
import type { TlsListener } from '../../src/tls/tls-listener.ts';
import { renewalCheck } from '../../src/node/check-keys.ts';
import { NodeSecurity } from '../../src/tls/node-security.ts';
import type { Logger } from '../../src/common/log/logger.ts';

/*
 * A toy protocol that uses nothing of ZooKeeper: a replicated counter. A client sends one byte over
 * TLS and reads the answer. `+` increments and returns the count, and `v` returns the node's view.
 */

export async function ask(server: Server, request: '+' | 'v'): Promise<string> {
  const socket: Socket = dialServer(server, lookupIn(names), () => socket.write(request));
  return await text(socket);
}

export function counterProtocol(config: NodeConfig, log: Logger): Protocol<CounterService> {
  return {
    createService: (replica, tls) => new CounterService(replica, tls!),
    extend: ({ service }) => ({
      commands: [
        { names: ['count'], access: 'public', run: (call) => ({ n: call.replica.service.count }) },
      ],
      metricsText: (report, prefix) => {
        const metric = counter('counter_total', 'the count', () => service.count);
        return prometheusText([metric], report, prefix);
      },
    }),
    discovery: {
      ask: async (server) => {
        const answer = await ask(server, 'v').catch(() => 'null');
        const view = JSON.parse(answer || 'null') as NodeView | Starting | null;
        return { view: view !== null && 'node' in view ? view : undefined };
      },
      listen: async (view) => {
        const security = new NodeSecurity(config.security!, log, renewalCheck(config));
        const port = new Port(config, security.clients!, () => JSON.stringify(view()));
        await port.listen().finally(() => security.close());
        return () => port.close();
      },
    },
  };
}

export class CounterService implements ProtocolService {
  count = 0;
  appliedIndex = 0;
  /** There are no users, so only the callers on this machine are operators. */
  readonly access: AdminAccess = {
    callerOf: ({ socket }) => ({ address: socket.remoteAddress ?? '', identities: [] }),
    checkOperator: () => undefined,
    checkMayDestroy: () => Promise.resolve(),
  };
  readonly #replica: Replica;
  readonly #port: Port;
  readonly #waiting = new Map<number, (count: string) => void>();

  constructor(replica: Replica, tls: TlsListener) {
    this.#replica = replica;
    this.#port = new Port(replica.settings, tls, (request) => {
      if (request === 'v') return JSON.stringify(replica.view());
      const sequence = replica.options.consensus.propose(Uint8Array.of(1));
      return new Promise((resolve) => this.#waiting.set(sequence, resolve));
    });
  }

  listen(): Promise<AddressInfo> {
    return this.#port.listen();
  }

  close(): Promise<void> {
    return Promise.resolve(this.abandon());
  }

  abandon(): void {
    this.#port.close();
  }

  load(): ClientLoad {
    const { size } = this.#waiting;
    return { connections: size, outstandingRequests: size, sessions: 0, commits: this.count };
  }

  onCommitted(batch: CommittedBatch): void {
    while (batch.next()) {
      this.appliedIndex = batch.index;
      if (this.#replica.applyNodeEntry(batch)) continue;
      this.count += 1;
      if (!batch.isOwn) continue;
      this.#waiting.get(batch.sequence)?.(String(this.count));
      this.#waiting.delete(batch.sequence);
    }
  }

  beginSnapshot(): Iterator<Uint8Array> {
    return [Buffer.from(String(this.count))].values();
  }

  onRestoreBegin(): void {
    this.count = 0;
  }

  onRestoreChunk(chunk: Uint8Array): void {
    this.count = Number(Buffer.from(chunk).toString());
  }

  onRestoreEnd(appliedIndex: number): void {
    this.appliedIndex = appliedIndex;
  }

  onOutcomesUnknown(): void {}
}

/** Answers the first byte of each connection. */
class Port {
  readonly #settings: NodeConfig;
  readonly #server = createServer();
  readonly #sockets = new Set<Socket>();

  constructor(
    settings: NodeConfig,
    tls: TlsListener,
    answer: (request: string) => string | Promise<string>,
  ) {
    const serve = (socket: Socket): void => {
      socket.once('data', (request) => {
        void Promise.resolve(answer(String(request))).then((reply) => socket.end(reply));
      });
    };
    this.#settings = settings;
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
      tls.open(socket, 'tls', { onPlain: serve, onSecure: serve, onRefused: () => undefined });
    });
  }

  async listen(): Promise<AddressInfo> {
    const { address: host, port } = this.#settings.security!.clients!.listen!;
    await once(this.#server.listen({ host, port }), 'listening');
    return this.#server.address() as AddressInfo;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
