/* Judges the program's own records and the clients' answers. It asks Bellwether nothing. */
import { readFileSync } from 'node:fs';
import type { Outcome } from './traffic.ts';

interface Written {
  readonly token: number;
  readonly replica: string;
  readonly atMs: number;
}

export interface Start extends Written {
  readonly type: 'start';
  readonly pid: number;
  /** False if a process of an earlier start was neither frozen nor gone. */
  readonly isAlone: boolean;
}

/** A line of program.py's ledger. */
export type Entry =
  | Start
  | (Written & { readonly type: 'stop' | 'continued' })
  | (Written & { readonly type: 'executed'; readonly id: string });

export class Ledger {
  readonly #file: string;
  readonly #entries: Entry[] = [];
  #bytesRead = 0;

  constructor(file: string) {
    this.#file = file;
  }

  /** In the order in which the kernel has appended them. */
  get entries(): readonly Entry[] {
    const bytes = readFileSync(this.#file);
    const end = bytes.lastIndexOf('\n') + 1;
    const lines = bytes.toString('utf8', this.#bytesRead, end).split('\n').slice(0, -1);
    this.#bytesRead = end;
    for (const line of lines) this.#entries.push(JSON.parse(line) as Entry);
    return this.#entries;
  }

  get starts(): readonly Start[] {
    return this.entries.filter((it) => it.type === 'start');
  }
}

/** Returns the broken promises. @param outcomes must be taken before `entries` */
export function violationsOf(outcomes: readonly Outcome[], entries: readonly Entry[]): string[] {
  return [...ofInstances(entries), ...ofRequests(outcomes, entries)];
}

function* ofInstances(entries: readonly Entry[]): Generator<string> {
  let latest: Start | undefined;
  for (const entry of entries) {
    const who = `token ${entry.token} on ${entry.replica}`;
    if (entry.type === 'start') {
      if (!entry.isAlone) yield `two instances: ${who} found another one running`;
      if (latest && entry.token <= latest.token)
        yield `no higher token: ${who}, after ${latest.token}`;
      latest = entry;
    } else if (entry.token !== latest?.token) {
      yield `two instances: ${who} was at work after the start of ${latest?.token}`;
    }
  }
}

function* ofRequests(outcomes: readonly Outcome[], entries: readonly Entry[]): Generator<string> {
  const executors = new Map<string, number>();
  for (const entry of entries) {
    if (entry.type !== 'executed') continue;
    if (executors.has(entry.id)) yield `executed twice: POST ${entry.id}`;
    executors.set(entry.id, entry.token);
  }
  for (const { id, method, status, body } of outcomes) {
    if (method !== 'POST') continue;
    if (status === 503 && executors.has(id)) yield `executed despite 503: POST ${id}`;
    if (status === 200 && body !== `${executors.get(id)} ${id}`)
      yield `wrong answer: POST ${id} got "${body}"`;
  }
}
