import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ListenConfig } from '../../common/addresses.ts';
import type { Logger } from '../../common/log/logger.ts';
import { refusalOfOrigin } from '../http/origin-rule.ts';
import { guardReport, send, TEXT } from '../http/respond.ts';
import type { Condition } from './condition.ts';
import { heartbeatOf, type Reported } from './heartbeat.ts';
import { HEALTH_LIMITS } from './limits.ts';

/** What a health port tells of. */
export interface Checked {
  readonly condition: Condition;
  readonly node: Reported;
  readonly log: Logger;
}

const LIVE = '/live';

type Question = (condition: Condition) => boolean;

/** Each is answered with 200 for yes and 503 for no. */
const CHECKS: ReadonlyMap<string, Question> = new Map<string, Question>([
  [LIVE, ({ isAlive }) => isAlive],
  ['/ready', ({ phase }) => phase === 'serving'],
  ['/leader', (condition) => condition.serves('leader')],
  ['/follower', (condition) => condition.serves('follower')],
]);
const HEARTBEAT = '/heartbeat';
const PATHS = [HEARTBEAT, ...CHECKS.keys()].join(' ');

/** HAProxy asks with OPTIONS unless it is told otherwise. */
const METHODS: readonly string[] = ['GET', 'HEAD', 'OPTIONS'];

/**
 * Tells machines how this node is: balancers, orchestrators, monitoring. It tells nothing of clients or data and changes
 * nothing, so it may be open where the admin server is not. It listens before the node has begun, so that a long start
 * is not taken for a dead one.
 */
export class HealthServer {
  readonly #condition: Condition;
  #node: Reported;
  readonly #log: Logger;
  readonly #server: Server;
  #connections = 0;

  constructor({ condition, node, log }: Checked) {
    this.#condition = condition;
    this.#node = node;
    this.#log = log;
    this.#server = createServer(
      {
        maxHeaderSize: HEALTH_LIMITS.headerBytesMax,
        requestTimeout: HEALTH_LIMITS.requestMsMax,
        headersTimeout: HEALTH_LIMITS.requestMsMax,
        keepAliveTimeout: HEALTH_LIMITS.idleMsMax,
      },
      (request, response) => guardReport(response, log, () => this.#onRequest(request, response)),
    );
    this.#server.maxConnections = HEALTH_LIMITS.connectionsMax;
    this.#server.on('connection', (socket) => {
      this.#connections += 1;
      socket.once('close', () => (this.#connections -= 1));
    });
  }

  /** @throws the system's error when the port can't be had, e.g. EADDRINUSE */
  async listen({ address: host, port }: ListenConfig): Promise<AddressInfo> {
    this.#server.listen({ port, host });
    await once(this.#server, 'listening');
    this.#server.on('error', (error) =>
      this.#log.event('healthPortFailed', 'health port failed', { error }),
    );
    return this.#server.address() as AddressInfo;
  }

  observe(node: Reported): void {
    this.#node = node;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #onRequest(request: IncomingMessage, response: ServerResponse): void {
    request.resume();
    const { method = 'GET', url = '/' } = request;
    if (this.#connections > HEALTH_LIMITS.connectionsKeptMax) {
      response.setHeader('Connection', 'close');
    }
    const inspection = 'inspection' in this.#node ? this.#node.inspection : undefined;
    const refusal = refusalOfOrigin(request, inspection, { names: 'any' });
    if (refusal !== undefined)
      return send(response, refusal.httpStatus, TEXT, `${refusal.message}\n`);
    if (!METHODS.includes(method)) {
      response.setHeader('Allow', METHODS.join(', '));
      return send(response, 405, TEXT, `${method} is not for checks\n`);
    }
    const path = url.split('?', 1)[0] ?? '/';
    if (path === HEARTBEAT) return this.#sendHeartbeat(response);
    const question = CHECKS.get(path);
    if (question === undefined) return send(response, 404, TEXT, `there are ${PATHS}\n`);
    const isSo = question(this.#condition);
    const reason = path === LIVE && isSo ? 'it runs' : this.#condition.text;
    send(response, isSo ? 200 : 503, TEXT, `${isSo ? 'yes' : 'no'}: ${reason}\n`);
  }

  #sendHeartbeat(response: ServerResponse): void {
    const heartbeat = heartbeatOf(this.#condition, this.#node);
    send(response, 200, 'application/json', `${JSON.stringify(heartbeat)}\n`);
  }
}
