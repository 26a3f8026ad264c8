import type { Socket } from 'node:net';
import { realTime } from '@bellwether/basics';
import type { Logger } from '../../../common/log/logger.ts';
import type { EmbeddedServer } from '../../embedded/embedded-server.ts';
import { type AppGroups, problemOf } from '../../groups/app-groups.ts';
import { refusingHost } from '../../groups/group-host.ts';
import type { AppSettings } from '../../options.ts';
import { settlesWithin } from '../../../objects/within.ts';
import { holdTimesOf } from '../../../objects/hold-times.ts';
import { lacksDisk } from '../../options.ts';
import type { Streams } from '../../streams.ts';
import { SCRIPT_LIMITS } from '../limits.ts';
import { type Greeting, type Refusal, SCRIPT_VERSION, type Welcome } from '../protocol.ts';
import { adminCalls, databasesOf } from './admin-calls.ts';
import { CallMemory } from './call-memory.ts';
import { type CallService, ServedCalls } from './served-calls.ts';

const FULL_REPORT_MS = 60_000;

/** The replica that scripts use. */
export interface ServingReplica {
  readonly settings: AppSettings;
  readonly groups: AppGroups | undefined;
  readonly streams: Streams;
  readonly log: Logger;
  /** Undefined while it starts, and from the moment that it begins to leave. */
  readonly server: () => EmbeddedServer | undefined;
  /** Why its node is not ready. */
  readonly problem: () => string | undefined;
}

type Decision = Refusal | ((socket: Socket) => void);

const notNow = (message: string): Refusal => ({ code: 'UNREACHABLE', message });

/** Admits scripts to a replica, and sends them to the others when it leaves. */
export class ScriptServer {
  readonly #replica: ServingReplica;
  readonly #connectionsMax: number;
  /** Apart, so that the writes to a database without a leader cannot hold up the diagnosis. */
  readonly #memory = { databases: new CallMemory(), admin: new CallMemory() };
  readonly #calls = new Map<Socket, ServedCalls>();
  /** With the highest token when each was admitted, oldest first. */
  readonly #sessions = new Map<Socket, number>();
  #isTickDue = false;
  #reportedMs = -Infinity;

  constructor(replica: ServingReplica, connectionsMax: number) {
    this.#replica = replica;
    this.#connectionsMax = connectionsMax;
  }

  accept(greeting: unknown, socket: Socket, answer: (welcome: Welcome) => void): void {
    if (socket.destroyed) return;
    const { dataDir } = this.#replica.settings;
    const welcome = {
      version: SCRIPT_VERSION,
      sessionTimeoutMs: holdTimesOf(this.#replica.settings).paceMs,
      isDurable: dataDir !== undefined,
      lacksDisk: lacksDisk(this.#replica.settings),
    };
    const decision = this.#decide(Object(greeting) as Greeting, socket);
    if (typeof decision === 'function') {
      answer(welcome);
      return decision(socket);
    }
    answer({ ...welcome, refusal: decision });
    socket.end(() => socket.destroy());
  }

  /** After a split, sessions have tokens that are too low. They expire, since none is resumed. */
  dropOutdated({ tokens }: EmbeddedServer): void {
    for (const [socket, token] of this.#sessions) {
      if (!tokens.isOutdated(token)) return;
      socket.destroy();
    }
  }

  /** Resolves when the scripts have moved to other replicas, or have had their time. */
  async leave(server: EmbeddedServer | undefined): Promise<void> {
    const closed = [...this.#sessions.keys(), ...this.#calls.keys()].map(
      (socket) => new Promise((resolve) => socket.once('close', resolve)),
    );
    if (this.#sessions.size > 0) server?.replica.service.shed(100, SCRIPT_LIMITS.moveMs);
    for (const calls of this.#calls.values()) calls.leave();
    await settlesWithin(Promise.all(closed), SCRIPT_LIMITS.drainMsMax);
  }

  #decide(greeting: Greeting, socket: Socket): Decision {
    if (!('encrypted' in socket)) {
      const message = 'scripts need TLS: give the replicas and the script `secret` or `tls`';
      return { code: 'WRONG_SECRET', message };
    }
    const unknown: Refusal = {
      code: 'VERSION_NOT_SUPPORTED',
      message: 'its release is older than that of the script: upgrade the replicas first',
    };
    if (greeting.version !== SCRIPT_VERSION) return unknown;
    // A stream needs no majority.
    if (greeting.service === 'stream') return this.#replica.streams.admit(greeting.listener);
    const server = this.#replica.server();
    if (server === undefined) return notNow(this.#replica.problem() ?? 'it is stopping');
    const problem = (): string | undefined =>
      greeting.service === 'diagnosis' ? undefined : this.#replica.problem();
    const obstacle = problem() ?? this.#whyFull(greeting);
    if (obstacle !== undefined) return notNow(obstacle);
    switch (greeting.service) {
      case 'session':
        return this.#session(server, greeting.sessionId);
      case 'database':
        return this.#database(server, greeting.database);
      case 'admin':
      case 'diagnosis':
        return this.#serving(this.#memory.admin, {
          handle: adminCalls(server, this.#replica.groups ?? refusingHost({})),
          isUsable: () => this.#replica.server() === server && problem() === undefined,
        });
      default:
        return unknown;
    }
  }

  #whyFull({ service }: Greeting): string | undefined {
    const isAdmin = service === 'admin' || service === 'diagnosis';
    const max = this.#connectionsMax + (isAdmin ? SCRIPT_LIMITS.adminConnections : 0);
    if (this.#sessions.size + this.#calls.size < max) return undefined;
    const text = `this replica has reached its limit of ${this.#connectionsMax} connections of scripts: add replicas`;
    if (realTime.nowMs() - this.#reportedMs >= FULL_REPORT_MS) {
      this.#reportedMs = realTime.nowMs();
      this.#replica.log.warn(text);
    }
    return text;
  }

  #session({ replica: { service }, tokens }: EmbeddedServer, sessionId: number): Decision {
    if (service.coordinator.sessions.has(sessionId) && tokens.isOutdated(sessionId)) {
      return notNow('the session began before a split of the cluster, and must expire');
    }
    return (socket) => {
      this.#sessions.set(socket, tokens.highest);
      service.accept(socket.once('close', () => this.#sessions.delete(socket)));
      socket.resume();
    };
  }

  #database(server: EmbeddedServer, name: string): Decision {
    const { groups } = this.#replica;
    if (groups === undefined) {
      return { code: 'BAD_OPTIONS', message: 'it has no databases, which need a `dataDir`' };
    }
    const group = groups.all.find((it) => it.name === name && it.kind === 'sqlite');
    if (group === undefined) return whyNotOpen(name, databasesOf(server));
    const problem = problemOf(group);
    if (problem !== undefined) return notNow(problem);
    const isUsable = (): boolean => problemOf(group) === undefined;
    return this.#serving(this.#memory.databases, { handle: group.features!.serve!, isUsable });
  }

  #serving(memory: CallMemory, service: CallService): Decision {
    return (socket) => {
      this.#calls.set(socket, new ServedCalls(socket, service, memory));
      socket.once('close', () => this.#calls.delete(socket));
      this.#planTick();
    };
  }

  #planTick(): void {
    const tick = (): void => {
      this.#isTickDue = false;
      for (const calls of this.#calls.values()) calls.tick();
      if (this.#calls.size > 0) this.#planTick();
    };
    if (this.#isTickDue) return;
    this.#isTickDue = true;
    realTime.setTimeout(tick, SCRIPT_LIMITS.tickMs).unref();
  }
}

function whyNotOpen(name: string, names: readonly string[]): Refusal {
  const title = `database ${JSON.stringify(name)}`;
  if (names.includes(name)) return notNow(`it has not opened ${title}`);
  const others = names.length === 0 ? '' : `, only ${names.join(', ')}`;
  return {
    code: 'NO_GROUP',
    message: `there is no ${title}${others}. A replica must open it first`,
  };
}
