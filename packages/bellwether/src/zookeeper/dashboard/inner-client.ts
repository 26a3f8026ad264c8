import { randomUUID } from 'node:crypto';
import { clearTimer, setTimer, type Timer } from '@bellwether/basics';
import type { Client, Runtime } from '@bellwether/client';
import type { Identity } from '@bellwether/protocol';
import type { ClientSocket } from '../connections/client-socket.ts';
import { InnerSocket } from './inner-socket.ts';
import { DASHBOARD_LIMITS } from './limits.ts';

/** Takes a client as a node takes those of its port. */
export type AcceptClient = (socket: ClientSocket, proved: readonly Identity[]) => void;

/** The user of an inner client of this node. */
export interface Person {
  readonly address: string;
  readonly identities: readonly Identity[];
}

/**
 * Does some work with a client of this very node, in somebody's name, and closes it. So a change that is made in a
 * page has no way of its own: ACLs, quotas and the audit log see a client like any other.
 */
export async function asClientOf<T>(
  accept: AcceptClient,
  person: Person,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  // Few people change anything, and a client takes a moment to load.
  const { Client } = await import('@bellwether/client');
  const client = new Client('this.node:2181', {
    runtime: runtimeFor(accept, person),
    requestTimeoutMs: DASHBOARD_LIMITS.changeMsMax,
  });
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

function runtimeFor(accept: AcceptClient, { address, identities }: Person): Runtime {
  return {
    nowMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimer: (onTime, delayMs) => setTimer(onTime, delayMs),
    clearTimer: (timer) => clearTimer(timer as Timer),
    defer: (work) => process.nextTick(work),
    random: () => Math.random(),
    uuid: () => randomUUID(),
    dial: (_target, handlers) => {
      const socket = new InnerSocket(address, handlers);
      setImmediate(() => {
        accept(socket, identities);
        if (socket.writable) handlers.onConnected();
      });
      return {
        write: (bytes, onWritten) => socket.receive(bytes, onWritten),
        destroy: () => socket.destroy(),
      };
    },
  };
}
