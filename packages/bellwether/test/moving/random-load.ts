import {
  CreateMode,
  OPEN_ACL,
  OpCode,
  READ_ACL,
  writeCreateRequest,
  writeCreateTtlRequest,
  writeDeleteRequest,
  writeMultiRequest,
  writeSetAclRequest,
  writeSetDataRequest,
  type JuteWriter,
  type MultiOperation,
} from '@bellwether/protocol';
import { RawClient, ServerError } from '../interop/raw-client.ts';

const CLIENTS = 4;
/** Requests that one client has under way. */
const WINDOW = 20;
const PATH_LETTERS = 'abcdefgh';
const DATA_BYTES_MAX = 40;
const TTL_MS = 86_400_000;

/** What a release of ZooKeeper knows. */
export interface LoadKinds {
  /** create2, containers and TTL znodes: from 3.5 on. */
  readonly hasModernZnodes: boolean;
}

/** Requests of all kinds that change something, many of them refused. The same seed asks for the same. */
export class RandomLoad {
  readonly #port: number;
  readonly #kinds: LoadKinds;
  #seed: number;
  #clients: RawClient[] = [];

  constructor(port: number, kinds: LoadKinds, seed: number) {
    this.#port = port;
    this.#kinds = kinds;
    this.#seed = seed;
  }

  /** Sends this many requests while clients come and go. Four clients are left open. */
  async run(requests: number): Promise<readonly RawClient[]> {
    while (this.#clients.length < CLIENTS) this.#clients.push(await RawClient.connect(this.#port));
    for (let sent = 0; sent < requests; sent += CLIENTS * WINDOW) {
      const under = this.#clients.flatMap((client) =>
        Array.from({ length: WINDOW }, () => this.#ask(client)),
      );
      await Promise.all(under);
      if (this.#below(4) > 0) continue;
      await this.#clients.shift()?.close();
      this.#clients.push(await RawClient.connect(this.#port));
    }
    return this.#clients;
  }

  async #ask(client: RawClient): Promise<void> {
    const { opCode, write } = this.#request();
    try {
      await client.request('load', opCode, write);
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
    }
  }

  #request(): { readonly opCode: number; readonly write: (writer: JuteWriter) => void } {
    const kind = this.#below(100);
    const path = this.#path();
    if (kind < 8) {
      const operations = Array.from({ length: 1 + this.#below(4) }, () => this.#part());
      return { opCode: OpCode.multi, write: (writer) => writeMultiRequest(writer, operations) };
    }
    if (kind < 14) {
      const acls = this.#below(2) === 0 ? OPEN_ACL : [...READ_ACL, { ...OPEN_ACL[0]!, perms: 31 }];
      const request = { path, acls, version: -1 };
      return { opCode: OpCode.setACL, write: (writer) => writeSetAclRequest(writer, request) };
    }
    if (kind < 18 && this.#kinds.hasModernZnodes) {
      const flags = CreateMode.persistentWithTtl;
      const request = { path, data: this.#data(), acls: OPEN_ACL, flags, ttlMs: TTL_MS };
      return {
        opCode: OpCode.createTTL,
        write: (writer) => writeCreateTtlRequest(writer, request),
      };
    }
    const { opCode, request } = this.#part();
    if (opCode === OpCode.delete)
      return { opCode, write: (writer) => writeDeleteRequest(writer, request) };
    if (opCode === OpCode.setData)
      return { opCode, write: (writer) => writeSetDataRequest(writer, request) };
    return { opCode, write: (writer) => writeCreateRequest(writer, request) };
  }

  #part(): Extract<MultiOperation, { opCode: 1 | 2 | 5 | 15 | 19 }> {
    const path = this.#path();
    const kind = this.#below(100);
    if (kind < 25) return { opCode: OpCode.delete, request: { path, version: -1 } };
    if (kind < 50) {
      const version = this.#below(4) === 0 ? this.#below(3) : -1;
      return { opCode: OpCode.setData, request: { path, data: this.#data(), version } };
    }
    const hasModern = this.#kinds.hasModernZnodes;
    const opCode = !hasModern ? OpCode.create : kind < 56 ? OpCode.createContainer : OpCode.create2;
    const modes = [0, 0, 0, CreateMode.ephemeral, CreateMode.persistentSequential, 3];
    const flags = opCode === OpCode.createContainer ? CreateMode.container : modes[this.#below(6)]!;
    return { opCode, request: { path, data: this.#data(), acls: OPEN_ACL, flags } };
  }

  #path(): string {
    const depth = 1 + this.#below(3);
    return Array.from({ length: depth }, () => `/${PATH_LETTERS[this.#below(8)]}`).join('');
  }

  #data(): Uint8Array | null {
    const length = this.#below(DATA_BYTES_MAX) - 1;
    return length < 0 ? null : new Uint8Array(length).fill(this.#below(256));
  }

  /** Numerical Recipes' generator: enough to mix requests. */
  #below(limit: number): number {
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.#seed / 2 ** 32) * limit);
  }
}
