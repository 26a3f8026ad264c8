import { once } from 'node:events';
import { type IncomingMessage, request, type RequestOptions } from 'node:http';
import { text } from 'node:stream/consumers';
import { vi } from 'vitest';
import type { AdminServer } from '../../src/node/admin/admin-server.ts';
import type { AdminConfig } from '../../src/node/node-config.ts';
import { predictFor } from '../../src/tools/plan/predict.ts';
import { Dashboard } from '../../src/zookeeper/dashboard/dashboard.ts';
import { serverHosting } from '../../src/zookeeper/dashboard/server-hosting.ts';
import type { ZookeeperServer } from '../../src/zookeeper/zookeeper-server.ts';
import { TestServer, type TestSettings } from '../server/support/test-server.ts';

export interface Answer {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: Readonly<Record<string, unknown>>;
}

const CHANGE = { 'Content-Type': 'application/json', 'X-Bellwether-Change': 'yes' };

/** A node with its dashboard, and a client that behaves like a browser. */
export class Visitor {
  readonly server: TestServer;
  readonly handedTo: (number | undefined)[] = [];
  readonly #admin: AdminServer<ZookeeperServer>;
  port = 0;

  private constructor(server: TestServer, config: AdminConfig) {
    this.server = server;
    vi.spyOn(server.replica, 'handOver').mockImplementation((to) => {
      this.handedTo.push(to);
      return Promise.resolve('handed over');
    });
    const dashboard = new Dashboard(
      server.server,
      (node) => Promise.resolve(predictFor(node)),
      serverHosting(),
    );
    this.#admin = server.admin(config, dashboard);
  }

  static async start(
    admin: Partial<AdminConfig> = {},
    settings: TestSettings = {},
  ): Promise<Visitor> {
    const config: AdminConfig = {
      address: '127.0.0.1',
      port: 0,
      commandPath: '/commands',
      changes: 'local',
      edits: 'allowed',
      ...admin,
    };
    const server = await TestServer.start({ ...settings, admin: config });
    const visitor = new Visitor(server, config);
    visitor.port = (await visitor.#admin.listen()).port;
    return visitor;
  }

  async stop(): Promise<void> {
    await this.#admin.close();
    await this.server.stop();
  }

  /** Resolves when the response headers arrive. */
  async open(path: string, options: RequestOptions = {}, body?: string): Promise<IncomingMessage> {
    const asked = request({ host: '127.0.0.1', port: this.port, path, ...options });
    asked.end(body);
    const [response] = (await once(asked, 'response')) as [IncomingMessage];
    return response;
  }

  async ask(path: string, headers = {}, options: RequestOptions = {}): Promise<Answer> {
    return await answerOf(await this.open(`/api/${path}`, { headers, ...options }));
  }

  async command(path: string, headers = {}): Promise<Answer> {
    return await answerOf(await this.open(`/commands/${path}`, { headers }));
  }

  async change(name: string, body: object, headers = {}): Promise<Answer> {
    const options = { method: 'POST', headers: { ...CHANGE, ...headers } };
    return await answerOf(await this.open(`/api/${name}`, options, JSON.stringify(body)));
  }
}

async function answerOf(response: IncomingMessage): Promise<Answer> {
  const { statusCode: status = 0, headers } = response;
  const sent = await text(response);
  const isJson = headers['content-type'] === 'application/json';
  return { status, headers, body: isJson ? (JSON.parse(sent) as Answer['body']) : { text: sent } };
}

/** Encodes credentials as a browser does. */
export function loggedIn(user: string, password: string): { readonly Authorization: string } {
  return { Authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` };
}
