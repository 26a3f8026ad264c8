import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import {
  type AddressInfo,
  createServer as createPort,
  type Server as Port,
  type Socket,
} from 'node:net';
import type { Logger } from '../../common/log/logger.ts';
import { clusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import type { TlsListener } from '../../tls/tls-listener.ts';
import {
  BACKUP_COMMANDS,
  CLUSTER,
  COMMAND_NAMES,
  findCommand,
  runAdminCommand,
} from '../../zookeeper/admin/admin-commands.ts';
import { findBackupCommand, runBackupCommand } from '../../zookeeper/admin/backup-commands.ts';
import { type Caller, callerOf, isLoopback, readerOf } from '../../zookeeper/admin/caller.ts';
import { isHistoryCommand, runHistoryCommand } from '../../zookeeper/admin/history-commands.ts';
import { serveShed, SHED_NAMES } from '../../zookeeper/admin/shed-command.ts';
import type { AuditLog } from '../../zookeeper/audit/audit-log.ts';
import type { Backups } from '../../zookeeper/backups/backups.ts';
import type { Dashboard } from '../../zookeeper/dashboard/dashboard.ts';
import type { Inspection } from '../../zookeeper/reports/inspection.ts';
import type { NodeGroups } from '../groups/node-groups.ts';
import {
  hasOtherOrigin,
  refusalOfOrigin,
  refusalOfUnintended,
  type Route,
} from '../http/origin-rule.ts';
import { guardReport, send, sendJson, TEXT } from '../http/respond.ts';
import type { AdminConfig } from '../node-config.ts';
import { GROUPS, serveGroups } from './groups-command.ts';
import { ADMIN_LIMITS } from './limits.ts';
import {
  CHANGE_NAMES,
  controlOf,
  type NodeControl,
  refusalOf,
  runTransfer,
} from './transfer-command.ts';

/** What an admin server works with. */
export interface AdminServerParts {
  readonly config: AdminConfig;
  readonly inspection: Inspection;
  readonly control: NodeControl;
  readonly backups: Backups;
  readonly log: Logger;
  readonly audit?: AuditLog | undefined;
  /** Lets in those who come by TLS, where the node has it for operators. */
  readonly door?: TlsListener | undefined;
  /** Has everything that is no command; undefined: there is nothing else. */
  readonly dashboard?: Dashboard | undefined;
  /** Each of them has all commands, below `groups/NAME`. */
  readonly groups?: NodeGroups | undefined;
}

/**
 * ZooKeeper's admin server: commands by HTTP, answers in JSON. Only `restore` changes data; one
 * command, of our own, has the node hand its leadership over.
 */
export class AdminServer {
  readonly #parts: AdminServerParts;
  readonly #top: AdminServerParts;
  readonly #server: Server;
  /** Where operators connect: the HTTP server itself, unless TLS comes first. */
  readonly #port: Port;

  /** @param top the node's parts, where `parts` are those of a group */
  constructor(parts: AdminServerParts, top = parts) {
    this.#top = top;
    this.#parts = parts;
    this.#server = createServer(
      {
        maxHeaderSize: ADMIN_LIMITS.headerBytesMax,
        // A backup takes as long as it is: see `limitBody`.
        requestTimeout: 0,
        headersTimeout: ADMIN_LIMITS.requestMsMax,
        keepAliveTimeout: ADMIN_LIMITS.idleMsMax,
      },
      (request, response) => void this.#admit(request, response),
    );
    this.#port = parts.door === undefined ? this.#server : this.#securePort(parts.door);
    this.#port.maxConnections = ADMIN_LIMITS.connectionsMax;
  }

  #securePort(door: TlsListener): Port {
    const { config, inspection, log } = this.#parts;
    const accept = inspection.settings.security?.admin?.accept ?? 'tls';
    const letIn = (socket: Socket): void => {
      this.#server.emit('connection', socket);
      socket.resume();
    };
    // Only a server that listens looks after its connections: slow ones are cut, and all are when it closes.
    this.#server.emit('listening');
    return createPort({ noDelay: true }, (socket) => {
      const { remoteAddress: address } = socket;
      const onRefused = (reason: string): void => {
        const fields = { address, port: config.port, reason };
        log.event('operatorRefused', 'admin connection rejected', fields);
      };
      door.open(socket, accept, { onPlain: letIn, onSecure: letIn, onRefused });
    });
  }

  /** @throws the system's error when the port can't be had, e.g. EADDRINUSE */
  async listen(): Promise<AddressInfo> {
    const server = this.#port;
    const { config, inspection, log } = this.#parts;
    const { address, port, commandPath } = config;
    server.listen({ port, host: address });
    await once(server, 'listening');
    server.on('error', (error) => log.event('adminPortFailed', 'admin port failed', { error }));
    const bound = server.address() as AddressInfo;
    inspection.adminPlace = { host: address, port: bound.port, path: commandPath };
    return bound;
  }

  /** Cuts those who are still connected. */
  close(): Promise<void> {
    this.#parts.dashboard?.close();
    return new Promise((resolve) => {
      this.#port.close(() => resolve());
      this.#server.closeAllConnections();
      if (this.#port !== this.#server) this.#server.close();
    });
  }

  async #admit(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { config, dashboard, inspection } = this.#parts;
    const isFromOwnPage = hasOtherOrigin(request) && (await dashboard?.isOwnPage(request)) === true;
    const route = { names: namesFor(request, config), isFromOwnPage };
    const refusal = refusalOfOrigin(request, inspection, route);
    if (refusal !== undefined) {
      limitBody(request.resume());
      return sendJson(response, refusal.httpStatus, { error: refusal.message });
    }
    if (isFromOwnPage) {
      response.setHeader('Access-Control-Allow-Origin', request.headers.origin ?? '');
      response.setHeader('Vary', 'Origin');
    }
    this.#onRequest(request, response);
  }

  #onRequest(request: IncomingMessage, response: ServerResponse): void {
    const { config, dashboard, groups } = this.#parts;
    const { commandPath } = config;
    const { path, query } = targetOf(request.url ?? '/');
    const isCommand = path === commandPath || path.startsWith(`${commandPath}/`);
    const name = path.slice(commandPath.length + 1);
    const ofGroup = isCommand ? this.#ofGroup(name) : undefined;
    if (ofGroup !== undefined) return ofGroup.#onRequest(request, response);
    const backup = isCommand ? findBackupCommand(name, this.#parts) : undefined;
    if (backup !== undefined) {
      const done = runBackupCommand(backup.command, { request, query, response }, backup.parts);
      return void done.then(() => limitBody(request.resume()));
    }
    limitBody(request);
    if (isCommand && isHistoryCommand(name)) {
      return void runHistoryCommand(name, { request, query, response }, this.#parts);
    }
    if (!isCommand && dashboard?.has(path, request.headers) === true) {
      return void dashboard.serve(path, query, request, response);
    }
    if (isCommand && SHED_NAMES.includes(name))
      return void serveShed(this.#parts, request, response);
    // Whatever a client sends behind its request line, nobody looks at it.
    request.resume();
    if (!isCommand) {
      return send(response, 404, TEXT, `there is nothing here; see ${commandPath}\n`);
    }
    if (name === '') return send(response, 200, 'text/html;charset=utf-8', this.#links());
    if (CHANGE_NAMES.includes(name)) return this.#change(request, query, response);
    if (name === GROUPS && groups !== undefined) {
      return void serveGroups(this.#top, { request, query, groups }, response);
    }
    if (name === CLUSTER) return void this.#cluster(response);
    guardReport(response, this.#parts.log, () => this.#answer(name, query, request, response));
  }

  /** The same commands for the group that `name` lies below; undefined when it is not open here. */
  #ofGroup(name: string): AdminServer | undefined {
    const { groups } = this.#parts;
    const [first, group = ''] = name.split('/');
    const server = first === GROUPS ? groups?.serverOf(group) : undefined;
    const config = server?.options.settings.admin;
    if (server === undefined || config === undefined) return undefined;
    const { inspection, backups } = server.service;
    const { log, audit } = server.options;
    const control = controlOf(server.service);
    return new AdminServer({ config, inspection, control, backups, log, audit, groups }, this.#top);
  }

  #answer(
    name: string,
    query: URLSearchParams,
    request: IncomingMessage,
    response: ServerResponse,
  ): void {
    const { inspection, audit } = this.#parts;
    const { method = 'GET' } = request;
    if (method !== 'GET' && method !== 'HEAD' && method !== 'POST') {
      response.setHeader('Allow', 'GET, HEAD, POST');
      return send(response, 405, TEXT, `${method} is not for commands\n`);
    }
    const caller = callerOf(request, inspection.settings);
    const { kind, names: [command] = [name] } = findCommand(name) ?? {};
    const refusal = kind === 'change' ? refusalOfUnintended(request) : undefined;
    const { httpStatus, body } =
      refusal === undefined
        ? runAdminCommand(name, query, inspection, readerOf(request, inspection.settings))
        : { httpStatus: refusal.httpStatus, body: { command, error: refusal.message } };
    if (kind === 'change') {
      audit?.onAdminCommand(caller, command, body['error'] === null ? 'success' : 'failure');
    }
    sendJson(response, httpStatus, body);
  }

  #change(request: IncomingMessage, query: URLSearchParams, response: ServerResponse): void {
    if (request.method !== 'POST') {
      response.setHeader('Allow', 'POST');
      return send(response, 405, TEXT, 'a change is asked for with POST\n');
    }
    const reason = refusalOf(request, this.#parts.inspection.settings);
    const caller = callerOf(request, this.#parts.inspection.settings);
    if (reason !== undefined) {
      this.#parts.audit?.onAdminCommand(caller, 'transfer', 'failure');
      return sendJson(response, 403, { command: 'transfer', error: reason });
    }
    this.#parts.log.event('handOverAsked', 'asked to hand over', { by: caller.address });
    void this.#transfer(query, caller, response);
  }

  async #transfer(query: URLSearchParams, caller: Caller, response: ServerResponse): Promise<void> {
    const { httpStatus, body } = await runTransfer(this.#parts.control, query);
    this.#parts.audit?.onAdminCommand(
      caller,
      'transfer',
      httpStatus === 200 ? 'success' : 'failure',
    );
    sendJson(response, httpStatus, body);
  }

  /** The same as `bellwether health --json`: this node asks the others. */
  async #cluster(response: ServerResponse): Promise<void> {
    const { clientPlace } = this.#parts.inspection;
    const command = { command: CLUSTER, error: clientPlace ? null : 'the node is starting' };
    try {
      // A copy: its keys for TLS, if it has any, are read once.
      const servers = clientPlace && [{ ...clientPlace }];
      const health = servers && (await clusterHealth(servers, ADMIN_LIMITS.clusterMsMax));
      sendJson(response, health?.status === 'down' ? 503 : 200, { ...command, ...health });
    } catch (error) {
      // They can't be used just now: somebody is replacing them.
      sendJson(response, 500, { ...command, error: (error as Error).message });
    }
  }

  #links(): string {
    const { commandPath } = this.#parts.config;
    return COMMAND_NAMES.map(
      (name) => `<a href="${commandPath}/${name}">${name}</a>\n<br/>\n`,
    ).join('');
  }
}

/** Under which names a route of the admin server answers programs. */
function namesFor({ url = '/', method }: IncomingMessage, config: AdminConfig): Route['names'] {
  const { path } = targetOf(url);
  if (!path.startsWith(`${config.commandPath}/`)) return 'known';
  const name = path.slice(path.lastIndexOf('/') + 1);
  if (findCommand(name)?.kind !== undefined) return 'known';
  // For these, `admin.changes`, `admin.snapshot` and `admin.restore` say where a caller may be.
  const isChange = method === 'POST' && [...CHANGE_NAMES, ...SHED_NAMES, GROUPS].includes(name);
  if (isChange || BACKUP_COMMANDS.has(name) || isHistoryCommand(name)) return 'any';
  // No load balancer or remote agent reaches loopback.
  return config.address === 'localhost' || isLoopback(config.address) ? 'known' : 'any';
}

/** Cuts off who takes too long for the rest of a request. */
function limitBody(request: IncomingMessage): void {
  if (request.complete || request.destroyed) return;
  // A request whose reader gives up loses its socket.
  const { socket } = request;
  const cut = (): void => void (request.complete || socket.destroy());
  const timer = setTimeout(cut, ADMIN_LIMITS.requestMsMax).unref();
  request.once('end', () => clearTimeout(timer));
}

/** The part before the question mark, and what is behind it. */
function targetOf(target: string): { readonly path: string; readonly query: URLSearchParams } {
  const at = target.indexOf('?');
  const path = at < 0 ? target : target.slice(0, at);
  return { path, query: new URLSearchParams(at < 0 ? '' : target.slice(at + 1)) };
}
