import { isIP } from 'node:net';
import { isServiceName } from '@bellwether/basics';
import type { HostPort } from '../connect-string.ts';
import { DISCOVERY_WAIT_MS } from '../limits.ts';
import type { FoundServer, Runtime } from '../runtime.ts';
import { Timer } from './timer.ts';

/** A connect string entry and the servers that it last resolved to. */
interface Name {
  readonly written: HostPort;
  found: readonly FoundServer[];
  /** True while a lookup is in progress; there is at most one per name. */
  isAsked: boolean;
  /** True once it has had an address. */
  isKnown: boolean;
}

export interface ServerNamesHandlers {
  /** Receives all servers that are currently known. */
  onServers(servers: readonly FoundServer[]): void;
  /** Called when the lookup fails for a name that has never resolved. */
  onUnknown(error: Error): void;
}

/**
 * Resolves the names in a connect string, including SRV names and names with several addresses. The
 * last results stay in use while DNS is slow or failing.
 */
export class ServerNames {
  readonly #runtime: Runtime;
  readonly #names: readonly Name[];
  readonly #handlers: ServerNamesHandlers;
  #onDone: (() => void) | undefined;
  /** Limits the wait for slow lookups. */
  readonly #timer: Timer;

  constructor(hosts: readonly HostPort[], runtime: Runtime, handlers: ServerNamesHandlers) {
    this.#runtime = runtime;
    this.#timer = new Timer(runtime);
    this.#handlers = handlers;
    this.#names = hosts.map((written) => {
      const found = isServiceName(written.host) ? [] : [{ target: written, priority: 0 }];
      return { written, found, isAsked: false, isKnown: isIP(written.host) !== 0 };
    });
  }

  /** Resolves all names again. Calls back immediately if there are only IP addresses. */
  refresh(onDone: () => void): void {
    const runtime = this.#runtime;
    const names = this.#names.filter(({ written }) => isIP(written.host) === 0);
    if (runtime.discover === undefined || names.length === 0) return onDone();
    this.#onDone = onDone;
    this.#timer.set(() => this.#check(), DISCOVERY_WAIT_MS);
    for (const name of names) {
      if (!name.isAsked) void this.#await(name, runtime.discover(name.written));
    }
  }

  /** Cancels the pending callback. */
  stop(): void {
    this.#timer.clear();
    this.#onDone = undefined;
  }

  async #await(name: Name, answer: Promise<readonly FoundServer[]>): Promise<void> {
    name.isAsked = true;
    try {
      name.found = await answer;
      name.isKnown = true;
    } catch (error) {
      const isMissed = name.found.length === 0 && this.#onDone !== undefined;
      if (isMissed) this.#handlers.onUnknown(error as Error);
    }
    name.isAsked = false;
    this.#check();
  }

  #check(): void {
    const onDone = this.#onDone;
    if (onDone === undefined) return;
    // An attempt at a name whose lookup hangs may outlast the session.
    const hasKnown = this.#names.some(({ isKnown }) => isKnown);
    const usable = this.#names.filter(({ isKnown, isAsked }) => isKnown || !isAsked || !hasKnown);
    const servers = usable.flatMap(({ found }) => found);
    const mayWait = this.#timer.isSet || servers.length === 0;
    if (mayWait && this.#names.some(({ isAsked }) => isAsked)) return;
    this.stop();
    this.#handlers.onServers(servers);
    onDone();
  }
}
