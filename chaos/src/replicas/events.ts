import { openSync, readFileSync } from 'node:fs';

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
  | { readonly kind: 'tick'; readonly scheduledMs: number }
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
  readonly #events: AppEvent[] = [];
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
    this.#events.push(...added);
    return added;
  }

  /** The events of one kind that have been read, oldest first. */
  find<Kind extends AppEvent['kind']>(kind: Kind, sinceMs = 0): readonly EventOf<Kind>[] {
    return this.#events
      .filter((event): event is EventOf<Kind> => event.atMs >= sinceMs && event.kind === kind)
      .sort((a, b) => a.atMs - b.atMs);
  }
}
