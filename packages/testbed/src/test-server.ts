import type { Command } from './commands.ts';
import { askFourLetterWord, askMode } from './four-letter-word.ts';
import { ManagedProcess, type ProcessOptions } from './managed-process.ts';
import { poll } from './poll.ts';

/** More frequent connections take noticeable CPU time from the servers that are starting. */
const START_POLL_MS = 50;

export interface ServerOptions extends Partial<ProcessOptions> {
  /** Default: 127.0.0.1. */
  readonly host?: string;
  /** Asks a server that does not speak ZooKeeper's protocol for its mode. */
  readonly modeAt?: (address: string) => Promise<string | undefined>;
  /** The longest wait for it to serve, or for a leader. Default: two minutes. */
  readonly servingMsMax?: number;
}

/** The reply to `dgst`. Equal digests at equal zxids mean equal trees. */
export interface TreeDigest {
  readonly zxid: string;
  readonly digest: string;
}

/** One server, across restarts. A method's `port` selects a group other than the default one. */
export class TestServer extends ManagedProcess {
  readonly host: string;
  readonly port: number;
  readonly servingMsMax: number;
  readonly #modeAt: typeof askMode;

  /** @param port its client port */
  constructor(port: number, command: Command | (() => Command), options: ServerOptions = {}) {
    const { host = '127.0.0.1', modeAt = askMode, servingMsMax = 120_000 } = options;
    super(command, { name: `the server at ${host}:${port}`, ...options });
    this.host = host;
    this.port = port;
    this.servingMsMax = servingMsMax;
    this.#modeAt = modeAt;
  }

  /** host:port for clients. */
  get address(): string {
    return this.addressAt(this.port);
  }

  addressAt(port: number): string {
    return `${this.host}:${port}`;
  }

  fourLetterWord(word: string, port = this.port): Promise<string | undefined> {
    return askFourLetterWord(this.addressAt(port), word);
  }

  /** Returns "leader", "follower" and so on; undefined while it is not serving. */
  mode(port = this.port): Promise<string | undefined> {
    return this.#modeAt(this.addressAt(port));
  }

  /** Undefined while it is not serving. */
  async treeDigest(port = this.port): Promise<TreeDigest | undefined> {
    const answer = (await this.fourLetterWord('dgst', port)) ?? '';
    const zxid = /^zxid (\S+)/m.exec(answer)?.[1];
    const digest = /^digest (\S+)/m.exec(answer)?.[1];
    return zxid === undefined || digest === undefined ? undefined : { zxid, digest };
  }

  /** Resolves with its mode once it serves; rejects if it exits instead. */
  waitUntilServing(port = this.port): Promise<string> {
    const ask = async (): Promise<string | undefined> => {
      if (!this.isRunning) throw new Error(this.describeExit());
      return this.mode(port);
    };
    return poll(`${this.name} serves`, this.servingMsMax, ask, START_POLL_MS);
  }
}
