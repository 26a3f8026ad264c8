import { Agent } from 'node:http';
import { fileURLToPath } from 'node:url';
import { libraryOf } from '../app/replicas.ts';
import { post } from '../failover/post.ts';
import type { Content, Register } from '../failover/register.ts';
import type { FailoverSystem } from '../failover/systems.ts';

const PROGRAM = fileURLToPath(new URL('app-process.js', import.meta.url));

/** Replicas with disks that call `joinCluster`. A write updates a map entry under a lock. */
export const APP_SYSTEM: FailoverSystem = {
  name: '`joinCluster`',
  version: '',
  command: (configFile) => [process.execPath, PROGRAM, libraryOf(), configFile],
  config: (plan) => JSON.stringify(plan),
  roleOf: async (host) =>
    (await post(host, '/role', {}).catch(() => undefined)) as string | undefined,
  termsAt: async (host) => (await post(host, '/terms', {}).catch(() => [])) as number[],
  openRegister,
  hasTree: false,
  runsOnNodeJs: true,
  transfer: undefined,
};

function openRegister(host: string, key: string): Register {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  return {
    open: async () => void (await post(host, '/role', {}, agent)),
    write: async (value) =>
      ((await post(host, '/write', { key, value }, agent)) as Content).version,
    read: async () => (await post(host, '/read', { key }, agent)) as Content,
    close: () => agent.destroy(),
  };
}
