/** A register's value, and the number of writes to it. */
export interface Content {
  readonly version: number;
  readonly value: string;
}

/**
 * One key, written through one server. Each write returns the key's version, so a lost or
 * duplicated write shows in the reply to the next one.
 */
export interface Register {
  /** Connects; rejects when the server doesn't answer. */
  open(): Promise<void>;
  /** Resolves with the new version; rejects if the write failed or its outcome is unknown. */
  write(value: string): Promise<number>;
  /** Reads the latest content. */
  read(): Promise<Content>;
  close(): void;
}

/** Creates a register on the server at host:port. */
export type OpenRegister = (host: string, name: string) => Register;
