import { realTime } from '@bellwether/basics';
import { notAfter, type Suspicion } from '../crashes/decision.ts';
import { entryName, factsOf } from './layout.ts';
import type { Candidate } from './claims.ts';
import { suspicionOf } from './deaths.ts';
import { attemptsUsed } from './fates.ts';
import type { RetryPolicy } from './options.ts';
import type { QueueIndex } from './queue-index.ts';
import type { QueueScope } from './scope.ts';

/** The gate sends no event when it opens. */
const CHECK_MS = 200;
/** An item that was blamed once may well be innocent, so the next suspect starts after this long. */
const FIRST_PROBATION_MS = 500;

/** Finds the suspects that this process may run. */
export class Suspects {
  readonly #scope: QueueScope;
  /** Replaces times that lay in the future, because the application's time was set back. */
  readonly #corrected = new Map<string, Suspicion>();
  #checkAtMs = 0;

  constructor(scope: QueueScope) {
    this.#scope = scope;
  }

  /** When to call `find` again. */
  againMs({ suspects }: QueueIndex): number {
    return suspects.size === 0 ? Infinity : realTime.nowMs() + CHECK_MS;
  }

  find({ suspects, workers }: QueueIndex): string | undefined {
    const { context, probation } = this.#scope;
    if (suspects.size === 0 || !probation.isFree || realTime.nowMs() < this.#checkAtMs) return;
    const wallMs = context.wallMs();
    for (const name of this.#corrected.keys())
      if (!suspects.has(name)) this.#corrected.delete(name);
    for (const [name] of suspects.from()) {
      const stored = suspicionOf(factsOf(name), context.crashGate);
      if (stored === undefined) return name;
      const suspicion = notAfter(this.#corrected.get(name) ?? stored, wallMs);
      if (suspicion !== stored) this.#corrected.set(name, suspicion);
      if (!context.crashGate.whyWait(suspicion, { count: workers.size })) return name;
    }
    this.#checkAtMs = realTime.nowMs() + CHECK_MS / 2;
    return undefined;
  }

  /** Begins the suspect's probation. Returns undefined if it is gone. */
  async prepare(suspect: string, policy: RetryPolicy): Promise<Candidate | undefined> {
    const { store, probation } = this.#scope;
    const path = `suspects/${suspect}`;
    const [znode] = await store.read([path]);
    if (znode === undefined || !probation.isFree) return undefined;
    const facts = factsOf(suspect);
    const isLast = attemptsUsed(facts) + 1 >= (facts.attemptsMax ?? policy.attempts ?? Infinity);
    const name = entryName(facts, 0);
    return {
      name,
      arrival: [
        { op: 'create', path: `entries/${name}`, data: znode.data },
        { op: 'delete', path },
      ],
      onOver: probation.begin(isLast || facts.crashes !== 1 ? Infinity : FIRST_PROBATION_MS),
    };
  }
}
