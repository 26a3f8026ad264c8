/* Judges what each start of the program has found. It asks Bellwether nothing. */
import { readFileSync } from 'node:fs';
import type { Outcome } from '../traffic.ts';

export interface Start {
  readonly type: 'start';
  readonly token: number;
  readonly replica: string;
  /** The writes in its log. */
  readonly ids: readonly string[];
  /** How many of them each store has, in the order in which the program writes to the stores. */
  readonly counts: Readonly<Record<string, number>>;
  readonly damage: readonly string[];
}

/** A line of program.py's ledger. */
type Entry =
  | Start
  | { readonly type: 'write'; readonly token: number; readonly id: string }
  | { readonly type: 'error'; readonly token: number; readonly text: string };

/** An answer promises the write that it names: its own, or for a GET the latest. */
export interface Answer {
  readonly token: number;
  readonly count: number;
  readonly id: string;
}

export function answerOf({ status, body }: Outcome): Answer | undefined {
  const [token, count, id = ''] = body.split(' ');
  return status === 200 ? { token: Number(token), count: Number(count), id } : undefined;
}

export class Oracle {
  readonly #file: string;
  readonly #starts: Start[] = [];
  /** What each instance has found and then written, by token. */
  readonly #histories = new Map<number, string[]>();
  readonly #violations: string[] = [];
  #bytesRead = 0;

  constructor(ledger: string) {
    this.#file = ledger;
  }

  /** By token: an instance that was frozen may record its start after its successor. */
  get starts(): readonly Start[] {
    this.#read();
    return this.#starts.toSorted((a, b) => a.token - b.token);
  }

  /** The states that no crash could have left, and the program's errors. */
  get damage(): readonly string[] {
    this.#read();
    return this.#violations;
  }

  /** An answer binds every later instance, even one that had started before the answer arrived. */
  lossesOf(outcomes: readonly Outcome[]): readonly string[] {
    const answers = outcomes.flatMap((it) => answerOf(it) ?? []).filter((it) => it.count > 0);
    return this.starts.flatMap((start) => {
      const complete = Math.min(...Object.values(start.counts));
      const isLost = ({ token, count, id }: Answer): boolean =>
        token < start.token && (count > complete || start.ids[count - 1] !== id);
      const lost = answers.filter(isLost);
      const first = JSON.stringify(lost[0]);
      return lost.length === 0 ? [] : `${whoIs(start)} has lost ${lost.length} writes: ${first}`;
    });
  }

  #read(): void {
    const bytes = readFileSync(this.#file);
    const end = bytes.lastIndexOf('\n') + 1;
    const lines = bytes.toString('utf8', this.#bytesRead, end).split('\n').slice(0, -1);
    this.#bytesRead = end;
    for (const entry of lines.map((line) => JSON.parse(line) as Entry)) {
      if (entry.type === 'start') this.#onStart(entry);
      else if (entry.type === 'write') this.#histories.get(entry.token)!.push(entry.id);
      else this.#violations.push(`token ${entry.token} has failed with ${entry.text}`);
    }
  }

  #onStart(start: Start): void {
    const { ids, token } = start;
    const damage = [...start.damage];
    const counts = Object.values(start.counts);
    const isPossible = (count: number, at: number): boolean =>
      count >= ids.length - 1 && count <= (counts[at - 1] ?? ids.length);
    if (!counts.every(isPossible))
      damage.push(`stores of different moments: ${JSON.stringify(start.counts)}`);
    const pasts = [[], ...this.#histories.values()];
    if (!pasts.some((past) => ids.every((id, at) => past[at] === id)))
      damage.push('a log that no instance has had');
    this.#violations.push(...damage.map((it) => `${whoIs(start)} has found ${it}`));
    this.#starts.push(start);
    this.#histories.set(token, [...ids]);
  }
}

const whoIs = ({ token, replica }: Start): string => `token ${token} on ${replica}`;
