import { randomUUID } from 'node:crypto';
import { clearTimer, realTime, setTimer, type Timer } from '@bellwether/basics';
import type { Client, Runtime, Transport, TransportHandlers } from '@bellwether/client';
import type { Identity } from '@bellwether/protocol';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { InnerSocket } from './inner-socket.ts';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';

/** The user on whose behalf an in-process client acts. */
export interface User {
  readonly address: string;
  readonly identities: readonly Identity[];
}

/**
 * Runs `work` with an in-process client that has the user's identities, then closes it. Dashboard
 * changes thus take the ordinary path: ACLs, quotas and the audit log see a normal client.
 */
export async function asClientOf<T>(
  server: ZookeeperServer,
  person: User,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  // Loaded on demand, because edits are rare and the client takes a moment to load.
  const { Client } = await import('@bellwether/client');
  const client = new Client('this.node:2181', {
    runtime: innerRuntime((handlers) => connectInProcess(server, person, handlers)),
    requestTimeoutMs: DASHBOARD_LIMITS.changeMsMax,
  });
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

/** A client runtime with real time, whose connections `dial` makes. */
export function innerRuntime(dial: (handlers: TransportHandlers) => Transport): Runtime {
  return {
    nowMs: realTime.nowMs,
    wallMs: realTime.wallMs,
    setTimer: (onTime, delayMs) => setTimer(onTime, delayMs),
    clearTimer: (timer) => clearTimer(timer as Timer),
    defer: (work) => realTime.nextTick(work),
    random: () => Math.random(),
    uuid: () => randomUUID(),
    dial: (_target, handlers) => dial(handlers),
    hasOneServer: true,
  };
}

/** Connects a client to `server` without a network. */
export function connectInProcess(
  server: ZookeeperServer,
  { address, identities }: User,
  handlers: TransportHandlers,
): Transport {
  const socket = new InnerSocket(address, handlers);
  realTime.setImmediate(() => {
    server.accept(socket, identities);
    if (socket.writable) handlers.onConnected();
  });
  return {
    write: (bytes, onWritten) => socket.receive(bytes, onWritten),
    destroy: () => socket.destroy(),
    lateReplies: socket.lateReplies,
  };
}
