/*
 * Three clients share one lock in each group, over TLS and by host name. A worker takes the lock,
 * waits 10 ms, creates a znode in one transaction with a check of its lock's znode, and releases
 * the lock. For each acknowledged write it appends a line to its journal:
 *
 *   NAME ACQUIRED SENT ACKNOWLEDGED      times in ns of the machine's monotonic clock
 *
 * The check succeeded after SENT, so the worker held the lock from ACQUIRED to SENT at least. A
 * worker whose session ends appends "expired".
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { type Client, isClientError } from '@bellwether/client';
import { Lock } from '@bellwether/client/recipes';
import { ServerProcess } from '@bellwether/testbed';
import { findZooKeeperClasspath } from '../interop/java.ts';
import { kazooPython } from '../interop/requirements.ts';
import { OPERATOR_HOST, PORTS, type Site } from './site.ts';

const KINDS = ['java', 'kazoo', 'own'] as const;

export interface Write {
  readonly name: string;
  readonly acquiredNs: bigint;
  readonly sentNs: bigint;
  readonly acknowledgedNs: bigint;
}

export interface Journal {
  readonly kind: (typeof KINDS)[number];
  readonly port: number;
  readonly writes: readonly Write[];
  readonly expiries: number;
}

const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

export class Workers {
  readonly #site: Site;
  readonly #processes: ServerProcess[] = [];
  readonly #clients: Client[] = [];
  readonly #failures: unknown[] = [];
  #isStopped = false;

  constructor(site: Site) {
    this.#site = site;
  }

  async start(): Promise<void> {
    const site = this.#site;
    const { ca } = site.certificates;
    const own = site.certificates.client('app');
    const placeOf = (kind: Journal['kind'], port: number): string[] => [
      site.serversAt(port),
      this.#fileOf(kind, port),
    ];
    for (const port of PORTS.groups) {
      const client = await site.connect(port);
      this.#clients.push(client);
      for (const path of ['/lock', '/writes']) await client.ensurePath(path);
      this.#work(client, this.#fileOf('own', port)).catch((error: unknown) => {
        if (!this.#isStopped) this.#failures.push(error);
      });
      this.#run(kazooPython!, beside('worker.py'), ca, own, ...placeOf('kazoo', port));
    }
    const properties = [
      'client.secure=true',
      'clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
      `ssl.keyStore.location=${own}`,
      `ssl.trustStore.location=${ca}`,
    ].map((property) => `-Dzookeeper.${property}`);
    const options = ['-XX:TieredStopAtLevel=1', '-cp', findZooKeeperClasspath()!, ...properties];
    const places = PORTS.groups.flatMap((port) => placeOf('java', port));
    this.#run('java', ...options, beside('Worker.java'), ...places);
  }

  /** @throws when a worker has ended */
  journals(): Journal[] {
    const ended = this.#processes.find(({ isRunning }) => !isRunning);
    if (ended !== undefined) throw new Error(`a worker has ended:\n${ended.output}`);
    if (this.#failures.length > 0) throw this.#failures[0];
    return PORTS.groups.flatMap((port) => KINDS.map((kind) => this.#journalOf(kind, port)));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#processes.map((process) => process.end('SIGKILL')));
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  #journalOf(kind: Journal['kind'], port: number): Journal {
    const file = this.#fileOf(kind, port);
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
    const writes = lines
      .filter((line) => line !== 'expired')
      .map((line): Write => {
        const [name = '', ...times] = line.split(' ');
        const [acquiredNs = 0n, sentNs = 0n, acknowledgedNs = 0n] = times.map(BigInt);
        return { name, acquiredNs, sentNs, acknowledgedNs };
      });
    return { kind, port, writes, expiries: lines.length - writes.length };
  }

  #fileOf(kind: Journal['kind'], port: number): string {
    return join(this.#site.directory, `journal-${kind}-${port}`);
  }

  #run(...command: [string, ...string[]]): void {
    const there = this.#site.deployment.ownCommandOn(OPERATOR_HOST, command);
    this.#processes.push(new ServerProcess(there));
  }

  async #work(client: Client, file: string): Promise<void> {
    client.on('state', (state) =>
      state === 'lost' ? appendFileSync(file, 'expired\n') : undefined,
    );
    for (let count = 0; !this.#isStopped; count += 1) {
      try {
        appendFileSync(file, await holdOnce(client, `own-${count}`));
      } catch (error) {
        const isExpected = isClientError(error, 'connectionLoss', 'sessionExpired', 'lost');
        if (!isExpected) throw error;
      }
    }
  }
}

/** @returns the line for the journal */
function holdOnce(client: Client, name: string): Promise<string> {
  return new Lock(client, '/lock', { layout: 'kazoo' }).use(async ({ path }) => {
    const acquiredNs = process.hrtime.bigint();
    await sleep(10);
    const sentNs = process.hrtime.bigint();
    await client.multi().check(path).create(`/writes/${name}`, Buffer.alloc(100)).commit();
    return `${name} ${acquiredNs} ${sentNs} ${process.hrtime.bigint()}\n`;
  });
}
