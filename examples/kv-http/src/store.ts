import type { CommandContext, RestoreSink, StateMachine } from 'bellwether';
import { CommandRejected, valueCodec, valueRestore, valueSnapshot } from 'bellwether';

/** A value, and the number of times it was written. */
export interface Entry {
  readonly value: string;
  readonly version: number;
}

export type Command =
  | {
      readonly kind: 'put';
      readonly key: string;
      readonly value: string;
      readonly ifVersion?: number;
    }
  | { readonly kind: 'delete'; readonly key: string; readonly ifVersion?: number };

/** The key's version does not match the condition. */
export class WrongVersion extends CommandRejected {
  readonly version: number;

  constructor(key: string, version: number) {
    super(`${key} has version ${version}`);
    this.version = version;
  }
}

/** Versioned keys. A missing key has version 0, so that a put can require a new key. */
export class Store implements StateMachine<Command, number, string, Entry | undefined> {
  readonly codec = valueCodec<Command>();
  #entries = new Map<string, Entry>();

  /** @returns the new version */
  apply(command: Command, _context: CommandContext): number {
    const { key, ifVersion } = command;
    const version = this.#entries.get(key)?.version ?? 0;
    if (ifVersion !== undefined && ifVersion !== version) throw new WrongVersion(key, version);
    if (command.kind === 'delete') {
      this.#entries.delete(key);
      return 0;
    }
    this.#entries.set(key, { value: command.value, version: version + 1 });
    return version + 1;
  }

  query(key: string): Entry | undefined {
    return this.#entries.get(key);
  }

  snapshot(): Iterable<Uint8Array> {
    return valueSnapshot(this.#entries);
  }

  restore(): RestoreSink {
    return valueRestore<Map<string, Entry>>((entries) => (this.#entries = entries));
  }
}
