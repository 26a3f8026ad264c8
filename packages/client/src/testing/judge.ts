import { Ledger, type Outcome } from './ledger.ts';
import { Referee, type Claim, type Rule } from './referee.ts';

/** The resources that recipes protect in a soak test. */
export const RULES = {
  lock: { most: 1 },
  lockOfCurator: { most: 1 },
  readWriteLock: { most: 1 },
  election: { most: 1 },
  semaphore: { most: 3 },
} as const satisfies Readonly<Record<string, Rule>>;
export type Resource = keyof typeof RULES;

/** Receives the roles' reports. Asynchronous, because it may run in another process. */
export interface Judge {
  now(): Promise<number>;
  claim(claim: Claim): Promise<'accepted' | 'refused'>;
  leave(resource: string, token: number): Promise<void>;
  count(counter: string, outcome: Outcome): Promise<void>;
  put(item: string, outcome: Outcome): Promise<void>;
  complete(item: string, outcome: Outcome): Promise<void>;
  /** The barrier is certain to be raised between `raised` and `lifting`. */
  barrier(what: 'raised' | 'lifting'): Promise<void>;
  /** Reports that a client which began waiting at `lookedAt` has passed the barrier. */
  passed(lookedAt: number): Promise<void>;
}

/** A judge in this process. */
export class LocalJudge implements Judge {
  readonly referee = new Referee(RULES);
  readonly ledger = new Ledger();
  #raisedAt: number | undefined;

  now(): Promise<number> {
    return Promise.resolve(this.referee.now());
  }

  claim(claim: Claim): Promise<'accepted' | 'refused'> {
    return Promise.resolve(this.referee.claim(claim));
  }

  leave(resource: string, token: number): Promise<void> {
    return Promise.resolve(this.referee.leave(resource, token));
  }

  count(counter: string, outcome: Outcome): Promise<void> {
    return Promise.resolve(this.ledger.count(counter, outcome));
  }

  put(item: string, outcome: Outcome): Promise<void> {
    return Promise.resolve(this.ledger.put(item, outcome));
  }

  complete(item: string, outcome: Outcome): Promise<void> {
    return Promise.resolve(this.ledger.complete(item, outcome));
  }

  barrier(what: 'raised' | 'lifting'): Promise<void> {
    this.#raisedAt = what === 'raised' ? this.referee.tick() : undefined;
    return Promise.resolve();
  }

  passed(lookedAt: number): Promise<void> {
    if (this.#raisedAt !== undefined && lookedAt >= this.#raisedAt) {
      this.referee.violations.push('barrier: a client passed while it was raised');
    }
    return Promise.resolve();
  }
}
