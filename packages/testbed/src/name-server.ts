import { createSocket } from 'node:dgram';
import { once } from 'node:events';

/** The target of an SRV record. */
export interface ServiceTarget {
  readonly host: string;
  readonly port: number;
  readonly priority?: number;
}

const TYPES = { a: 1, ptr: 12, srv: 33 } as const;
const HEADER_BYTES = 12;
/** A response, authoritative, recursion desired and available (RFC 1035, 4.1.1). */
const ANSWER_FLAGS = 0x8580;
const CODES = { ok: 0, serverFailure: 2, noSuchName: 3 } as const;
/** A pointer to the name in the question. */
const ASKED_NAME = 0xc000 + HEADER_BYTES;
const INTERNET = 1;

/** Simulates a name server under load. */
export interface Unreliability {
  readonly delayMsMin: number;
  readonly delayMsMax: number;
  /** The share of queries that are answered with SERVFAIL. */
  readonly failureShare: number;
}

/** A UDP DNS server whose records a test controls. It never forwards queries. */
export class NameServer {
  /** IPv4 addresses by name. */
  readonly addresses = new Map<string, readonly string[]>();
  readonly services = new Map<string, readonly ServiceTarget[]>();
  /** Names by address. */
  readonly reverse = new Map<string, string>();
  state: 'answers' | 'fails' | 'silent' = 'answers';
  /** If undefined, the server answers immediately and correctly. */
  unreliability: Unreliability | undefined;
  readonly #socket = createSocket('udp4');
  readonly #delayed = new Set<NodeJS.Timeout>();

  private constructor() {
    this.#socket.on('message', (query, { address, port }) => {
      if (this.state === 'silent') return;
      const { delayMsMin = 0, delayMsMax = 0, failureShare = 0 } = this.unreliability ?? {};
      const fails = this.state === 'fails' || Math.random() < failureShare;
      const answer = this.#answer(query, fails);
      // Ignore errors: the client's network may be down.
      const send = (): void => this.#socket.send(answer, port, address, () => undefined);
      if (delayMsMax === 0) send();
      else this.#after(delayMsMin + Math.random() * (delayMsMax - delayMsMin), send);
    });
  }

  static async start(address = '127.0.0.1', port = 0): Promise<NameServer> {
    const server = new NameServer();
    server.#socket.bind(port, address);
    await once(server.#socket, 'listening');
    return server;
  }

  /** address:port */
  get place(): string {
    const { address, port } = this.#socket.address();
    return `${address}:${port}`;
  }

  /** Lets this process exit while the server is open. */
  unref(): this {
    this.#socket.unref();
    return this;
  }

  close(): void {
    for (const timer of this.#delayed) clearTimeout(timer);
    this.#socket.close();
  }

  #after(delayMs: number, action: () => void): void {
    const timer = setTimeout(() => {
      this.#delayed.delete(timer);
      action();
    }, delayMs);
    this.#delayed.add(timer);
  }

  #answer(query: Buffer, fails: boolean): Buffer {
    const labels: string[] = [];
    let at = HEADER_BYTES;
    for (let length = query[at]; length; length = query[at]) {
      labels.push(query.toString('latin1', at + 1, at + 1 + length));
      at += 1 + length;
    }
    const type = query.readUInt16BE(at + 1);
    const known = this.#recordsOf(labels.join('.').toLowerCase());
    const isKnown = [...known.values()].some((records) => records.length > 0);
    const code = fails ? 'serverFailure' : isKnown ? 'ok' : 'noSuchName';
    const records = code === 'ok' ? (known.get(type) ?? []) : [];
    return Buffer.concat([
      words(query.readUInt16BE(0), ANSWER_FLAGS + CODES[code], 1, records.length, 0, 0),
      query.subarray(HEADER_BYTES, at + 5),
      ...records.flatMap((data) => [words(ASKED_NAME, type, INTERNET, 0, 0, data.length), data]),
    ]);
  }

  /** Returns a name's records by type. */
  #recordsOf(name: string): ReadonlyMap<number, readonly Buffer[]> {
    const owner = this.reverse.get(name.split('.').slice(0, 4).reverse().join('.'));
    const addresses = (this.addresses.get(name) ?? []).map((address) =>
      Buffer.from(address.split('.').map(Number)),
    );
    const services = (this.services.get(name) ?? []).map(({ host, port, priority = 0 }) =>
      Buffer.concat([words(priority, 1, port), encodeName(host)]),
    );
    return new Map<number, readonly Buffer[]>([
      [TYPES.a, addresses],
      [TYPES.srv, services],
      [TYPES.ptr, owner === undefined ? [] : [encodeName(owner)]],
    ]);
  }
}

function words(...values: readonly number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}

function encodeName(name: string): Buffer {
  const labels = [...name.split('.').filter((label) => label !== ''), ''];
  return Buffer.from(labels.map((label) => String.fromCharCode(label.length) + label).join(''));
}
