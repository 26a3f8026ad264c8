import { openSync, readFileSync } from 'node:fs';

/** The value of a queue's item, which tells its consumer what to do. */
export interface Item {
  readonly id: string;
  /** `mixed` has workers beside consumers that call `use`. `limited` has `clusterConcurrency`. */
  readonly queue: 'mixed' | 'limited';
  readonly behaviour: 'succeeds' | 'throws' | 'hangs' | 'blocks' | 'crashes';
  readonly attempts: number | undefined;
  readonly delayMs: number;
  readonly hasKey: boolean;
  /** Marks the second put with a key. */
  readonly isDuplicate?: true;
}

/** What replica-app.mjs records. `atMs` is from the machine's monotonic clock. */
export type AppEvent = { readonly replica: string; readonly atMs: number } & (
  | {
      readonly kind: 'started';
      readonly service: string;
      readonly pid: number;
      readonly release: string;
    }
  | { readonly kind: 'joined' }
  | { readonly kind: 'listening'; readonly port: number; readonly hasShop: boolean }
  | { readonly kind: 'stopping' }
  | { readonly kind: 'exit'; readonly code: number }
  | { readonly kind: 'tick'; readonly scheduledMs: number; readonly attempt: number }
  /** A run has failed by its own error, and the cluster has had the time to count that. */
  | { readonly kind: 'threw'; readonly id: string }
  /** Only a worker reports the attempt. */
  | { readonly kind: 'run'; readonly item: Item; readonly attempt?: number }
  | { readonly kind: 'done'; readonly id: string }
  /** A bad job is about to kill the process. A silent crash leaves no exit note. */
  | { readonly kind: 'crashing'; readonly isSilent: boolean }
  /** Recorded for as long as the replica knows that it has none. */
  | { readonly kind: 'noMajority' }
  /** `isHeld` was true for the resource, with this fencing token, at that time. */
  | { readonly kind: 'token'; readonly resource: string; readonly token: number }
  /** The replica has lost its lease or its session. */
  | { readonly kind: 'lost'; readonly text: string }
  | { readonly kind: 'error'; readonly code?: string; readonly text: string }
);

export type EventOf<Kind extends AppEvent['kind']> = Extract<AppEvent, { kind: Kind }>;

export const nowMs = (): number => Number(process.hrtime.bigint() / 1000n) / 1000;

/** Follows the file to which all replicas append their events. */
export class EventLog {
  readonly file: string;
  readonly #descriptor: number;
  /** Each kind's events, oldest first. */
  readonly #events = new Map<AppEvent['kind'], AppEvent[]>();
  #partialLine = '';

  constructor(file: string) {
    this.file = file;
    this.#descriptor = openSync(file, 'a+');
  }

  /** Returns the events that have been added since the last call. */
  read(): readonly AppEvent[] {
    const lines = (this.#partialLine + readFileSync(this.#descriptor, 'utf8')).split('\n');
    this.#partialLine = lines.pop()!;
    const added = lines.map((line) => JSON.parse(line) as AppEvent);
    for (const event of added) {
      const events = this.#events.get(event.kind) ?? [];
      events.splice(events.findLastIndex(({ atMs }) => atMs <= event.atMs) + 1, 0, event);
      this.#events.set(event.kind, events);
    }
    return added;
  }

  /** The events of one kind that have been read, oldest first. */
  find<Kind extends AppEvent['kind']>(kind: Kind, sinceMs = 0): readonly EventOf<Kind>[] {
    const events = (this.#events.get(kind) ?? []) as EventOf<Kind>[];
    return events.slice(events.findLastIndex(({ atMs }) => atMs < sinceMs) + 1);
  }
}
