import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Refusal } from '../../common/refusal.ts';
import type { TlsListener } from '../../tls/tls-listener.ts';
import type { NodeGroups } from '../groups/node-groups.ts';
import { send, sendJson } from '../http/bodies.ts';
import {
  checkMethod,
  type Exchange,
  HttpListener,
  notFound,
  type Route,
} from '../http/http-listener.ts';
import { type HostRule, isLoopback } from '../http/origin-rule.ts';
import { ADMIN_LIMITS } from '../limits.ts';
import type { AdminConfig } from '../node-config.ts';
import type { ProtocolService } from '../protocol-service.ts';
import type { Replica } from '../replica.ts';
import { ACCESS_RULES } from './access.ts';
import { type AdminCall, type AdminCommand, type JsonFields, NOT_SERVING } from './command.ts';
import { groupCommands } from './group-commands.ts';
import { NODE_COMMANDS } from './node-commands.ts';

export interface AdminParts<S extends ProtocolService> {
  readonly defaultGroup: Replica<S>;
  /** Each named group has all commands, below `groups/NAME`. */
  readonly groups?: NodeGroups<S> | undefined;
  /** The protocol's commands. */
  readonly commands: readonly AdminCommand<S>[];
  readonly pages?: AdminPages | undefined;
  readonly tls?: TlsListener | undefined;
}

/** Serves paths outside the commands, such as the dashboard. */
export interface AdminPages {
  routeOf(exchange: Exchange): Route | undefined;
  /** Whether the Origin of a request is a page of a node of this cluster. */
  isOwnPage(request: IncomingMessage): Promise<boolean>;
  close(): void;
}

type Target<S extends ProtocolService> = Pick<AdminCall<S>, 'replica' | 'remoteGroup'>;

/** Runs commands over HTTP and answers in JSON, in the format of ZooKeeper's admin server. */
export class AdminServer<S extends ProtocolService = ProtocolService> {
  readonly #config: AdminConfig;
  readonly #parts: AdminParts<S>;
  readonly #commands: readonly AdminCommand<S>[];
  readonly #listener: HttpListener;

  constructor(config: AdminConfig, parts: AdminParts<S>) {
    const { defaultGroup, groups, pages, tls } = parts;
    const { settings, log } = defaultGroup.options;
    const ofGroups = groups === undefined ? [] : groupCommands(groups);
    this.#config = config;
    this.#parts = parts;
    this.#commands = [...NODE_COMMANDS, ...ofGroups, ...parts.commands];
    this.#listener = new HttpListener({
      name: 'admin',
      listen: config,
      settings,
      limits: ADMIN_LIMITS,
      log,
      tls: tls && { listener: tls, accept: settings.security?.admin?.accept ?? 'tls' },
      node: () => defaultGroup,
      routeOf: (exchange) => this.#routeOf(exchange),
      isOwnPage: pages && ((request) => pages.isOwnPage(request)),
      errors: 'json',
    });
  }

  get address(): AddressInfo | undefined {
    return this.#listener.address;
  }

  /** The configured host with the bound port; undefined unless it is listening. */
  get reportedAddress(): { readonly host: string; readonly port: number } | undefined {
    const { address } = this;
    return address && { host: this.#config.address, port: address.port };
  }

  /** @throws the system's error, such as EADDRINUSE */
  listen(): Promise<AddressInfo> {
    return this.#listener.listen();
  }

  close(): Promise<void> {
    this.#parts.pages?.close();
    return this.#listener.close();
  }

  #routeOf(exchange: Exchange): Route {
    const { path, query } = exchange;
    const { commandPath } = this.#config;
    const { defaultGroup, groups, pages } = this.#parts;
    if (path !== commandPath && !path.startsWith(`${commandPath}/`)) {
      return pages?.routeOf(exchange) ?? notFound('known', `see ${commandPath}`);
    }
    const name = path.slice(commandPath.length + 1);
    const [, group, nameInGroup = ''] = /^groups\/([^/]+)(?:\/(.*))?$/.exec(name) ?? [];
    const replica = group === undefined ? undefined : groups?.replicaOf(group);
    if (replica !== undefined) {
      const target = { replica, remoteGroup: undefined };
      return this.#namedRoute(nameInGroup, query, target, `${commandPath}/groups/${group}`);
    }
    const command = group === undefined ? undefined : this.#find(nameInGroup, query);
    if (command?.reachesRemoteGroups === true && groups?.records.has(group ?? '') === true) {
      return this.#commandRoute(command, nameInGroup, {
        replica: defaultGroup,
        remoteGroup: group,
      });
    }
    const target = { replica: defaultGroup, remoteGroup: undefined };
    return this.#namedRoute(name, query, target, commandPath);
  }

  #namedRoute(name: string, query: URLSearchParams, target: Target<S>, prefix: string): Route {
    if (name === '') return this.#listRoute(prefix);
    return this.#commandRoute(this.#find(name, query) ?? unknownCommand(name), name, target);
  }

  #find(name: string, query: URLSearchParams): AdminCommand<S> | undefined {
    return this.#commands.find(({ names, parameter }) => {
      return names.includes(name) && (parameter === undefined || query.has(parameter));
    });
  }

  #listRoute(prefix: string): Route {
    const names = [...new Set(this.#commands.map((command) => command.names[0]))].sort();
    const html = names.map((name) => `<a href="${prefix}/${name}">${name}</a>\n<br/>\n`).join('');
    return {
      hosts: this.#publicHosts,
      serve: ({ response }) => send(response, 200, 'text/html;charset=utf-8', html),
    };
  }

  #commandRoute(command: AdminCommand<S>, name: string, target: Target<S>): Route {
    return {
      hosts: ACCESS_RULES[command.access].hosts ?? this.#publicHosts,
      streamsBody: command.streamsBody,
      serve: (exchange) => {
        const caller = target.replica.service.access.callerOf(exchange.request);
        return runCommand(command, name, { ...exchange, ...target, caller });
      },
    };
  }

  /** No load balancer or remote agent reaches loopback, so it needs no foreign host names. */
  get #publicHosts(): HostRule {
    const { address } = this.#config;
    return address === 'localhost' || isLoopback(address) ? 'known' : 'any';
  }
}

/** ZooKeeper answers 200 with an error. */
const unknownCommand = (name: string): AdminCommand => ({
  names: [name],
  access: 'public',
  run: () => ({ error: `Unknown command: ${name}` }),
});

/** Checks the command's access rule, runs it, and writes the audit record and the response. */
async function runCommand<S extends ProtocolService>(
  command: AdminCommand<S>,
  askedName: string,
  call: AdminCall<S>,
): Promise<void> {
  const { request, response, replica, caller } = call;
  const { methods, check, isAudited, failureEvent } = ACCESS_RULES[command.access];
  const [name] = command.names;
  const respond = (status: number, fields: JsonFields | undefined): void => {
    if (isAudited) audit(command, call, fields?.['error'] ? 'failure' : 'success');
    if (fields === undefined) return;
    if (!response.headersSent)
      sendJson(response, status, { command: name, error: null, ...fields });
    else if (!response.writableEnded) response.destroy();
  };
  try {
    checkMethod(call, methods);
    check?.(request, replica, command.isIntended?.(call) === true);
    const isServing = command.needsServing !== true || replica.mode !== undefined;
    const fields = isServing ? await command.run(call) : { command: askedName, error: NOT_SERVING };
    respond(response.statusCode, fields);
  } catch (error) {
    // The listener logs the failure of a report.
    if (!isAudited && !(error instanceof Refusal)) throw error;
    const { message: reason } = error as Error;
    const { log } = replica.options;
    if (failureEvent) log.event(failureEvent, `${name} failed`, { by: caller.address, reason });
    respond(error instanceof Refusal ? error.httpStatus : 500, { error: reason });
  }
}

function audit<S extends ProtocolService>(
  { names, auditAs }: AdminCommand<S>,
  { query, replica, remoteGroup, caller }: AdminCall<S>,
  result: 'success' | 'failure',
): void {
  const { name, group = remoteGroup } = auditAs?.(query) ?? { name: names[0] };
  const log = replica.service.access.audit;
  (group === undefined ? log : log?.ofGroup(group))?.onAdminCommand(caller, name, result);
}
