/*
 * A counter is the sum of the names of the children of `<root>/counters/<name>`. An addition
 * creates the sequential child `<amount>_<sequence>`, and lists the children in the same round
 * trip: the sum up to its own child is its result. So additions never conflict. Older children are
 * regularly replaced by one child `=<sum>`, in a transaction. The child `reset_<sequence>` cancels
 * all that precede it.
 */
import { kindOf, NO_OPTIONS } from '@bellwether/basics';
import { type Client, isClientError, type Transaction } from '@bellwether/client';
import { ignoreError, isTransient } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import type { Fence } from '@bellwether/cluster/internal';
import { unknownData } from '../app-format.ts';
import type { AppContext } from '../context.ts';
import { objectPath } from '../object-path.ts';
import type { AppCallOptions } from '../outages.ts';
import { settlesWithin } from '../within.ts';
import { call, inAnySession, listChildren, nextTurn } from './calls.ts';
import { DATA_LIMITS } from './limits.ts';
import type { Sign } from './receipts.ts';

/** An integer that all replicas share. It starts at 0, and is exact within ±2^53. */
export interface SharedCounter {
  /**
   * Adds an integer, which may be negative, and resolves with the value right after it. It takes
   * one round trip however many replicas add. If the error is `indeterminate`, it may have counted.
   *
   * @param amount default: 1
   */
  add(amount?: number, options?: AppCallOptions): Promise<number>;
  /** Reads linearizably: the result includes every addition that any replica has seen succeed. */
  read(options?: AppCallOptions): Promise<number>;
  /** Sets the counter to 0, atomically, and frees its storage. */
  reset(options?: AppCallOptions): Promise<void>;
}

/** A child of a counter's znode. */
interface Term {
  readonly name: string;
  /** An integer in decimal, or `reset`. */
  readonly amount: string;
  /** -1 for the sum of older additions. */
  readonly sequence: number;
}

/** A counter's children after an addition. They are absent if its term could not be found. */
interface Appended {
  readonly names?: readonly string[];
  readonly ownName?: string;
  readonly cause?: unknown;
}

/** The additions of one event loop turn, which share a child. */
interface Turn {
  readonly additions: Addition[];
  /** Resolves with the counter's value before the turn. */
  readonly before: Promise<bigint>;
}

interface Addition {
  readonly amount: bigint;
  readonly fence: Fence | undefined;
  /** As of the latest send: the sum of the turn up to this one, or why this one is left out. */
  outcome?: bigint | Error;
}

/** Returns what to append. It is called for each send, and throws if nothing may be sent. */
type Amount = () => bigint | 'reset';

const TERM = /^(?:=-?\d+|(?:-?\d+|reset)_\d{10})$/;
const SEQUENCE_DIGITS = 10;

/** All counters of an application. It keeps nothing for a counter that is not in use. */
export class Counters {
  readonly #context: AppContext;
  readonly #client: Client;
  readonly #sequenceMax: number;
  readonly #turns = new Map<string, Turn>();
  readonly #unfinished = new Set<Promise<unknown>>();
  /** Counters whose znode is being replaced. Additions wait, so that the replacement can win. */
  readonly #renewals = new Map<string, Promise<void>>();
  #turnEnd: Promise<void> | undefined;

  constructor(context: AppContext, sequenceMax: number = DATA_LIMITS.sequenceMax) {
    this.#context = context;
    this.#client = context.client;
    this.#sequenceMax = sequenceMax;
    context.onClose(async () => {
      await settlesWithin(Promise.allSettled(this.#unfinished), DATA_LIMITS.closeMsMax);
    });
  }

  /** Throws BAD_OPTIONS for an invalid name. */
  get(name: string): SharedCounter {
    const path = objectPath(this.#context, 'counter', name);
    const source = `counter ${JSON.stringify(name)}`;
    return {
      add: async (amount = 1, options = NO_OPTIONS) => {
        checkAmount(amount);
        return call(this.#context, source, 'write', options, () => this.#add(path, BigInt(amount)));
      },
      read: async (options = NO_OPTIONS) =>
        Number(
          sumOf(await call(this.#context, source, 'read', options, () => this.#readTerms(path))),
        ),
      reset: async (options = NO_OPTIONS) =>
        call(this.#context, source, 'write', options, () => this.#reset(path)),
    };
  }

  async #add(path: string, amount: bigint): Promise<number> {
    const addition: Addition = { amount, fence: this.#context.holds.fence };
    const turn = this.#turns.get(path) ?? this.#startTurn(path);
    turn.additions.push(addition);
    const before = await turn.before;
    if (typeof addition.outcome !== 'bigint') throw addition.outcome!;
    return Number(before + addition.outcome);
  }

  #startTurn(path: string): Turn {
    const send = async (): Promise<bigint> => {
      await (this.#turnEnd ??= nextTurn().then(() => (this.#turnEnd = undefined)));
      if (this.#renewals.has(path)) await this.#renewals.get(path);
      this.#turns.delete(path);
      return inAnySession(() => this.#append(path, () => totalOf(turn.additions)));
    };
    const turn: Turn = { additions: [], before: send() };
    this.#turns.set(path, turn);
    this.#unfinished.add(turn.before);
    const forget = (): boolean => this.#unfinished.delete(turn.before);
    turn.before.then(forget, forget);
    return turn;
  }

  /** Returns the value before the addition. */
  async #append(path: string, amount: Amount): Promise<bigint> {
    let sent: ReturnType<Amount> | undefined;
    const appended = await ignoreError(
      'noNode',
      this.#context.receipts.write({
        send: async (sign) => this.#send(path, (sent = amount()), sign),
        recover: (zxid) => this.#find(path, zxid).catch((cause: unknown) => ({ cause })),
      }),
    );
    if (appended === undefined) {
      await this.#client.ensurePath(path);
      return this.#append(path, amount);
    }
    const { names = [], ownName, cause }: Appended = appended;
    const terms = parseTerms(names);
    const own = terms.findLastIndex(({ name }) => name === ownName);
    if (own === -1) {
      if (sent === 'reset') return 0n;
      const message = `the counter ${path} was changed, but its new value could not be read`;
      throw new ClusterError('OUTCOME_UNKNOWN', message, { indeterminate: true, cause });
    }
    if (terms.length < names.length) {
      this.#report(path, unknownData(path, 'delete the children that the counter did not create'));
    }
    // A sum could replace the term that a recovery is looking for.
    if (!this.#context.receipts.isRecovering) this.#maintain(path, terms, terms[own]!.sequence);
    return sumOf(terms.slice(0, own));
  }

  async #send(path: string, amount: bigint | 'reset', sign: Sign | undefined): Promise<Appended> {
    const client = this.#client;
    const term = [`${path}/${amount}_`, '', { sequential: true }] as const;
    // Some servers omit the stat of a create in a transaction.
    const creation =
      sign?.(client.multi().create(...term))
        .commit()
        .then(([it, receipt]) => ({ path: it.path, stat: { czxid: receipt.mzxid } })) ??
      client.create(...term);
    const listing = Promise.allSettled([inAnySession(() => client.getChildren(path))]);
    const created = await creation;
    const [listed] = await listing;
    if (listed.status === 'rejected') return { cause: listed.reason };
    // After a reconnect the list is read late. It may then be that of a replaced znode.
    if (listed.value.stat.czxid >= created.stat.czxid) return {};
    return { names: listed.value.children, ownName: created.path.slice(path.length + 1) };
  }

  /** Searches for the term that was created at `zxid`, by bisection. */
  async #find(path: string, zxid: number): Promise<Appended> {
    const client = this.#client;
    const names = await inAnySession(() => listChildren(client, path));
    let terms = parseTerms(names).filter(({ sequence }) => sequence >= 0);
    while (terms.length > 0) {
      const middle = terms.length >> 1;
      const { name } = terms[middle]!;
      const czxid = (await inAnySession(() => client.exists(`${path}/${name}`)))?.czxid ?? 0;
      if (czxid === zxid) return { names, ownName: name };
      terms = czxid < zxid ? terms.slice(middle + 1) : terms.slice(0, middle);
    }
    return {};
  }

  #maintain(path: string, terms: readonly Term[], sequence: number): void {
    const { additionsKept } = DATA_LIMITS;
    const report = (error: unknown): void => this.#report(path, error);
    if (sequence >= this.#sequenceMax) {
      if (this.#renewals.has(path)) return;
      const renewal = this.#renew(path).catch(report);
      this.#renewals.set(
        path,
        renewal.finally(() => this.#renewals.delete(path)),
      );
    } else if (sequence % additionsKept === 0 && terms.length > additionsKept + 1) {
      // The newest stay apart, because their writers may not have read the list yet.
      const old = terms.slice(0, -additionsKept).slice(0, DATA_LIMITS.termsAtOnceMax);
      this.#fold(path, old).catch(report);
    }
  }

  /** Replaces terms by their sum. */
  async #fold(path: string, terms: readonly Term[]): Promise<void> {
    await this.#deleting(path, terms)
      .create(`${path}/=${sumOf(terms)}`, '')
      .commit();
  }

  /**
   * Replaces the counter's znode, which restarts its sequence numbers. Each replica that adds
   * comes here and stops adding, so an attempt soon succeeds.
   */
  async #renew(path: string): Promise<void> {
    for (let attempt = 1; attempt <= DATA_LIMITS.renewalAttemptsMax; attempt++) {
      const terms = await this.#readTerms(path);
      if ((terms.at(-1)?.sequence ?? 0) < this.#sequenceMax) return;
      const transaction = this.#deleting(path, terms).delete(path).create(path, '');
      await transaction
        .create(`${path}/=${sumOf(terms)}`, '')
        .commit()
        .catch((error: unknown) => {
          if (!isConflict(error)) throw error;
        });
    }
  }

  async #reset(path: string): Promise<void> {
    const { fence } = this.#context.holds;
    const reset: Amount = () => {
      const refusal = fence?.refusal;
      if (refusal !== undefined) throw refusal;
      return 'reset';
    };
    await inAnySession(() => this.#append(path, reset));
    // The znode stays if another replica has added meanwhile.
    const free = async (): Promise<void> => {
      const terms = await this.#readTerms(path);
      if (terms.at(-1)?.amount === 'reset') await this.#deleting(path, terms).delete(path).commit();
    };
    await free().catch((error: unknown) => this.#report(path, error));
  }

  /** Maintenance that fails by a conflict or a lost connection is repeated by later additions. */
  #report(path: string, error: unknown): void {
    if (isConflict(error) || isTransient(error) || isClientError(error, 'closed')) return;
    this.#context.reportError(error, `counter ${path}`);
  }

  #deleting(path: string, terms: readonly Term[]): Transaction {
    const transaction = this.#client.multi();
    for (const { name } of terms) transaction.delete(`${path}/${name}`);
    return transaction;
  }

  async #readTerms(path: string): Promise<readonly Term[]> {
    const [, names] = await inAnySession(() =>
      Promise.all([this.#client.sync(path), listChildren(this.#client, path)]),
    );
    const unknown = names.find((name) => !TERM.test(name));
    if (unknown !== undefined) throw unknownData(`${path}/${unknown}`, 'delete that znode');
    return parseTerms(names);
  }
}

/** Sums the additions that may still be made, and notes the outcome of each. */
function totalOf(additions: readonly Addition[]): bigint {
  let total = 0n;
  for (const it of additions) it.outcome = it.fence?.refusal ?? (total += it.amount);
  if (additions.every(({ outcome }) => typeof outcome !== 'bigint')) throw additions[0]!.outcome!;
  return total;
}

function checkAmount(amount: unknown): void {
  if (Number.isSafeInteger(amount)) return;
  const found = typeof amount === 'number' ? amount : kindOf(amount);
  throw new ClusterError('BAD_OPTIONS', `a counter adds integers within ±2^53, not ${found}`);
}

/** Returns the terms, oldest first. */
function parseTerms(names: readonly string[]): readonly Term[] {
  const terms: Term[] = [];
  for (const name of names) {
    if (!TERM.test(name)) continue;
    if (name.startsWith('=')) terms.push({ name, amount: name.slice(1), sequence: -1 });
    else
      terms.push({ name, amount: name.slice(0, -SEQUENCE_DIGITS - 1), sequence: sequenceOf(name) });
  }
  return terms.toSorted((one, other) => one.sequence - other.sequence);
}

/** Several times faster than `Number`, which is slow for leading zeros. */
function sequenceOf(name: string): number {
  let sequence = 0;
  for (let at = name.length - SEQUENCE_DIGITS; at < name.length; at++)
    sequence = sequence * 10 + name.charCodeAt(at) - 0x30;
  return sequence;
}

function sumOf(terms: readonly Term[]): bigint {
  let sum = 0n;
  for (const { amount } of terms) {
    if (amount === 'reset') sum = 0n;
    else sum += amount === '1' ? 1n : BigInt(amount);
  }
  return sum;
}

function isConflict(error: unknown): boolean {
  return isClientError(error, 'noNode', 'nodeExists', 'notEmpty');
}
