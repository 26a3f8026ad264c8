/* Evidence that a process has failed by itself, and was not killed from outside. */

export const SIGNS = {
  exit: 'exited, or threw an uncaught error',
  blocked: 'blocked its event loop',
  memory: 'ran out of memory',
} as const;
export type Sign = keyof typeof SIGNS;

export interface HeardSign {
  readonly sign: Sign;
  readonly ageMs: number;
}

/** The signs of this process, and those that it has heard. */
export interface CrashSigns {
  readonly isClosingAfterError: boolean;
  readonly isLowOnMemory: boolean;
  watchErrors(): void;
  close(): void;
  onClosing(): void;
  heardFrom(replicaId: string): HeardSign | undefined;
  reportExit(write?: (code: number) => void): () => void;
}
