import { once } from 'node:events';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import {
  creation,
  emptySnapshot,
  EPOCH_1,
  LOG_HEADER,
  logged,
  packet,
  snap,
} from './leader-bytes.ts';
import { IDS, type Site } from './site.ts';

const LOG = `log.${(EPOCH_1 + 1).toString(16)}`;

/** The ports and files of an ensemble, for what a real one does only by chance. Server 2 leads. */
export class ScriptedEnsemble {
  readonly #site: Site;
  readonly #servers = new Map<number, Server>();
  readonly #observers = new Set<Socket>();
  readonly #informs: Buffer[] = [];
  #zxid = EPOCH_1;

  constructor(site: Site) {
    this.#site = site;
    for (const id of IDS) {
      for (const name of ['data', 'log'])
        mkdirSync(site.path(id, name, 'version-2'), { recursive: true });
      writeFileSync(site.path(id, 'data', 'version-2', 'snapshot.0'), emptySnapshot());
      writeFileSync(site.path(id, 'data', 'version-2', 'currentEpoch'), '1');
      writeFileSync(site.path(id, 'log', 'version-2', LOG), LOG_HEADER);
    }
    this.create('/first');
    onTestFinished(() => this.stop());
  }

  async start(ids: readonly number[] = IDS): Promise<void> {
    for (const id of ids)
      await this.#listen(this.#site.port(id, 'election'), (socket) => this.#hold(socket));
    if (ids.includes(2))
      await this.#listen(this.#site.port(2, 'quorum'), (socket) => this.#lead(socket));
  }

  stop(): void {
    for (const server of this.#servers.values()) server.close();
    for (const socket of this.#observers) socket.destroy();
  }

  create(path: string): void {
    const record = this.log(path, IDS);
    const inform = packet('inform', this.#zxid, record);
    this.#informs.push(inform);
    this.send(inform);
  }

  /** A write of which no observer hears. */
  log(path: string, ids: readonly number[]): Buffer {
    const record = creation(++this.#zxid, path);
    for (const id of ids)
      appendFileSync(this.#site.path(id, 'log', 'version-2', LOG), logged(record));
    return record;
  }

  /** These begin an epoch of which no observer hears. */
  elect(ids: readonly number[]): void {
    this.#zxid = 2 * EPOCH_1;
    for (const id of ids)
      writeFileSync(this.#site.path(id, 'data', 'version-2', 'currentEpoch'), '2');
  }

  send(bytes: Buffer): void {
    for (const socket of this.#observers) socket.write(bytes);
  }

  /** As ZooKeeper does until the caller sends its id. */
  #hold(socket: Socket): void {
    socket.resume().on('error', () => undefined);
  }

  #lead(socket: Socket): void {
    this.#observers.add(socket);
    socket
      .resume()
      .on('error', () => undefined)
      .on('close', () => this.#observers.delete(socket));
    const members = Buffer.from(
      IDS.map((id) => `server.${id}=127.0.0.1:1:2:participant`).join('\n'),
    );
    const end = [packet('newLeader', EPOCH_1, members), packet('upToDate', -1)];
    socket.write(
      Buffer.concat([packet('leaderInfo', EPOCH_1), snap(EPOCH_1), ...this.#informs, ...end]),
    );
    const pings = setInterval(() => socket.write(packet('ping', this.#zxid)), 1_000);
    socket.on('close', () => clearInterval(pings));
  }

  async #listen(port: number, onSocket: (socket: Socket) => void): Promise<void> {
    const server = createServer(onSocket).listen(port, '127.0.0.1');
    this.#servers.set(port, server);
    await once(server, 'listening');
  }
}
