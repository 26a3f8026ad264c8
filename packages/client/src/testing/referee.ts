/** The rule for one protected resource. */
export interface Rule {
  /** Maximum number of concurrent exclusive holders: 1 for locks. */
  readonly most: number;
}

/** A client's claim to hold a resource. */
export interface Claim {
  readonly resource: string;
  /** The holder's name, for the report. */
  readonly holder: string;
  readonly token: number;
  /** Readers share the resource with each other, but not with writers. */
  readonly mode: 'exclusive' | 'shared';
  /** The result of `now()`, fetched before the holder verified its hold. */
  readonly lookedAt: number;
}

interface Belief extends Claim {
  /** The interval in which the holder certainly believed that it held the resource. */
  readonly from: number;
  until: number;
  hasLeft: boolean;
}

/** Maximum number of beliefs kept per resource. */
const BELIEFS_KEPT = 200;

/**
 * Checks mutual exclusion using only the order of reports, without clocks or sessions. A holder
 * fetches the logical time (`now`), verifies its hold, and then sends a claim with that time. So it
 * believed in its hold at some later moment and, because a lost hold never returns, at every moment
 * since its first claim. More simultaneous believers than the rule allows is a violation.
 *
 * The referee also acts as the fenced resource and refuses a token lower than the highest. A claim
 * that was in flight while another holder took over is refused, but is not a violation.
 */
export class Referee {
  readonly violations: string[] = [];
  /** Accepted claims per resource, and the number refused as too late. */
  readonly accepted = new Map<string, number>();
  refused = 0;
  readonly #rules: ReadonlyMap<string, Rule>;
  readonly #beliefs = new Map<string, Belief[]>();
  #now = 0;

  constructor(rules: Readonly<Record<string, Rule>>) {
    this.#rules = new Map(Object.entries(rules));
  }

  /** Returns the logical time of the latest event. */
  now(): number {
    return this.#now;
  }

  /** Advances the logical time for an event other than a claim. */
  tick(): number {
    return ++this.#now;
  }

  /** Called repeatedly during a hold. Returns `refused` if another holder has taken over. */
  claim(claim: Claim): 'accepted' | 'refused' {
    this.#now++;
    const beliefs = this.#beliefsIn(claim.resource);
    const known = beliefs.find(({ token }) => token === claim.token);
    if (known === undefined && this.#comesTooLate(claim, beliefs)) return 'refused';
    const belief = known ?? { ...claim, from: this.#now, until: this.#now, hasLeft: false };
    if (known === undefined) {
      beliefs.push(belief);
      if (beliefs.length > BELIEFS_KEPT) beliefs.shift();
      this.accepted.set(claim.resource, (this.accepted.get(claim.resource) ?? 0) + 1);
    } else if (known.holder !== claim.holder || known.hasLeft) {
      this.#violate(claim, `has the token of ${known.holder}`);
    }
    belief.until = Math.max(belief.until, claim.lookedAt);
    this.#check(belief, beliefs);
    return 'accepted';
  }

  /** Records a release. */
  leave(resource: string, token: number): void {
    this.#now++;
    const belief = this.#beliefsIn(resource).find((each) => each.token === token);
    if (belief !== undefined) belief.hasLeft = true;
  }

  /** Returns true for a new claim whose token has been superseded. */
  #comesTooLate(claim: Claim, beliefs: readonly Belief[]): boolean {
    if (this.#ruleOf(claim.resource).most > 1) return false;
    const newer = beliefs.find((other) => other.token > claim.token && isRival(claim, other));
    if (newer === undefined) return false;
    this.refused++;
    if (claim.lookedAt >= newer.from) {
      this.#violate(claim, `after ${newer.holder} with the token ${newer.token}`);
    }
    return true;
  }

  #check(belief: Belief, beliefs: readonly Belief[]): void {
    const { most } = this.#ruleOf(belief.resource);
    const beside = beliefs.filter(
      (other) => other !== belief && isRival(belief, other) && overlap(belief, other),
    );
    // The maximum overlap always occurs at the start of some belief.
    const moments = [belief, ...beside].map(({ from }) => from);
    for (const moment of moments) {
      if (moment < belief.from || moment > belief.until) continue;
      const there = beside.filter(({ from, until }) => from <= moment && moment <= until);
      if (there.length < most) continue;
      const others = there.map(({ holder, token }) => `${holder} (${token})`).join(', ');
      return this.#violate(belief, `beside ${others}`);
    }
  }

  #violate({ resource, holder, token }: Claim, what: string): void {
    this.violations.push(`${resource}: ${holder} with the token ${token} ${what}`);
  }

  #ruleOf(resource: string): Rule {
    const rule = this.#rules.get(resource);
    if (rule === undefined) throw new Error(`there is no rule for ${resource}`);
    return rule;
  }

  #beliefsIn(resource: string): Belief[] {
    const known = this.#beliefs.get(resource);
    if (known !== undefined) return known;
    const beliefs: Belief[] = [];
    this.#beliefs.set(resource, beliefs);
    return beliefs;
  }
}

function isRival(a: Claim, b: Claim): boolean {
  return a.mode === 'exclusive' || b.mode === 'exclusive';
}

function overlap(a: Belief, b: Belief): boolean {
  return a.from <= b.until && b.from <= a.until;
}
