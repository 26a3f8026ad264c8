import type { AppGroupHost, Fence, QueueInlet } from '@bellwether/cluster/internal';

/** The puts of a callback join its transaction, through `calls`, for as long as it takes them. */
export interface Enclosing {
  readonly calls: object;
  readonly takesPuts: boolean;
}

/** What a database uses of the result of `joinCluster` or `connectToCluster`. */
export interface Application {
  readonly groupHost: AppGroupHost;
  readonly replica: { readonly id: string };
  readonly client: Record<'on' | 'off', (event: 'connected', listener: () => void) => unknown>;
  /** The application's time, in ms since 1970. */
  readonly wallMs: () => number;
  readonly context?: {
    readonly outages: {
      refusal(source: string, options: object): Error | undefined;
      follow<T>(
        source: string,
        kind: 'read' | 'write',
        options: object,
        call: Promise<T>,
      ): Promise<T>;
    };
    readonly holds: { readonly fence: Fence | undefined };
    readonly startup?: { run(source: string, step: Promise<unknown>): Promise<void> };
    readonly crashGate: { readonly currentWork: object | undefined };
    readonly transactions: { run<T>(transaction: Enclosing, work: () => T): T };
    reportError(error: unknown, source: string): void;
    onClose(hook: () => void): () => void;
  };
  queue(name: string): { readonly inlet: QueueInlet };
}
