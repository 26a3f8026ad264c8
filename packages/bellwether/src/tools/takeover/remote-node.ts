import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { json, text } from 'node:stream/consumers';
import { lookupIn, names } from '@bellwether/basics';
import { DataError } from '../../common/data-error.ts';
import { serverIdOf } from '../../common/server-id.ts';
import type { MemberConfig } from '../../node/node-config.ts';
import { nameOf } from '../../remote/ask-word.ts';
import { CONTROL_IDENTITY, CONTROL_TLS, type ControlLink, controlPortOf } from './control-link.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import type { Commands, Plan } from './commands.ts';
import type { StagedFiles } from './staging.ts';

/** A client for one following node. Every failure rejects with a DataError that names the node. */
export class RemoteNode implements StagedFiles {
  /** Its server id. */
  readonly id: number;
  readonly #place: { readonly host: string; readonly port: number };
  readonly #agent: Agent;

  constructor(member: MemberConfig, link: ControlLink) {
    this.id = serverIdOf(member.id);
    this.#place = { host: member.host, port: controlPortOf(member, link) };
    this.#agent = new Agent({
      ...CONTROL_TLS,
      keepAlive: true,
      maxCachedSessions: 0,
      lookup: lookupIn(names),
      pskCallback: () => ({ psk: link.key, identity: CONTROL_IDENTITY }),
      // The pre-shared key authenticates the node; there is no certificate to check.
      checkServerIdentity: () => undefined,
    });
  }

  async command<Name extends keyof Commands>(
    name: Name,
    command: Parameters<Commands[Name]>[0],
  ): Promise<Awaited<ReturnType<Commands[Name]>>> {
    return (await json(await this.#send(name, command))) as Awaited<ReturnType<Commands[Name]>>;
  }

  async list(plan: Plan): Promise<readonly string[]> {
    return (await json(await this.#send('list', { plan }))) as string[];
  }

  open(plan: Plan, name: string): Promise<IncomingMessage> {
    return this.#send('open', { plan, name });
  }

  close(): void {
    this.#agent.destroy();
  }

  async #send(name: string, command: object): Promise<IncomingMessage> {
    const isQuestion = name === 'status' || name === 'awaited';
    const timeout = isQuestion ? TAKEOVER_LIMITS.statusMs : TAKEOVER_LIMITS.commandMs;
    const options = {
      ...this.#place,
      agent: this.#agent,
      method: 'POST',
      path: `/${name}`,
      timeout,
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const call = request(options, resolve);
      call.on('timeout', () => call.destroy(new Error(`no answer within ${timeout / 1_000} s`)));
      call.on('error', (error) => {
        reject(new DataError(`node ${this.id} at ${nameOf(this.#place)}: ${explain(error)}`));
      });
      call.end(JSON.stringify(command));
    });
    if (response.statusCode === 200) return response;
    throw new DataError(`node ${this.id}: ${await text(response)}`);
  }
}

function explain({ code = '', message }: NodeJS.ErrnoException): string {
  if (code === 'ECONNREFUSED')
    return 'connection refused: start "bellwether follow" there, with the same --port-offset';
  const isTls = code === 'EPROTO' || code.startsWith('ERR_SSL');
  return isTls ? 'it has a different secret, or it is not "bellwether follow"' : message || code;
}
