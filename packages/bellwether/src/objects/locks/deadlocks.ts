/*
 * Ends one wait of each cycle among nested locks. While a process has nested waits that last, it
 * lists them in the ephemeral znode `<root>/candidates/waits/<replica id>`, and reads all such lists.
 */
import { CALL_OPTIONS, type CallOptions, onceAborted, realTime } from '@bellwether/basics';
import { isClientError, nameOf, parentOf } from '@bellwether/client';
import { checkOptions, ignoreError, isTransient } from '@bellwether/client/internal';
import { type Hold, PersistentEphemeral } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { decodeName, decodeRecord, encodeName } from '../app-znodes.ts';
import type { JobContext } from '../context.ts';
import { listChildren } from '../data/calls.ts';
import { DEADLOCK_CHECK_MS, LISTED_WAITS_MAX } from '../limits.ts';
import { findCycles, type NestedWait } from './wait-graph.ts';

const FORMAT = 1;

interface WaitList {
  readonly format: number;
  readonly waits: readonly NestedWait[];
}

interface OwnWait extends Omit<NestedWait, 'holds'> {
  readonly holds: readonly Hold[];
  readonly cancel: AbortController;
  /** The checks that it has outlasted. */
  checks: number;
}

export class Deadlocks {
  readonly #context: JobContext;
  readonly #folder: string;
  readonly #waits = new Map<string, OwnWait>();
  #count = 0;
  #isCheckDue = false;
  #list: PersistentEphemeral | undefined;
  /** The lists are not read at one moment, so a cycle counts only if it is seen twice. */
  #seen: ReadonlySet<string> = new Set();

  constructor(context: JobContext) {
    this.#context = context;
    this.#folder = `${context.root}/candidates/waits`;
  }

  /** Runs a wait for a lock, which rejects with DEADLOCK if it is the newest of a cycle. */
  watch(
    { wants, leases }: Pick<NestedWait, 'wants' | 'leases'>,
    options: CallOptions,
    wait: (options: CallOptions) => Promise<Hold>,
  ): Promise<Hold> {
    const holds = this.#context.holds.locks;
    if (holds.length === 0) return wait(options);
    checkOptions(options, CALL_OPTIONS);
    const { signal, timeoutMs = Infinity } = options;
    // Such a wait ends by itself.
    if (timeoutMs !== Infinity || signal?.aborted) return wait(options);
    const { replica, wallMs } = this.#context;
    const id = `${Math.round(wallMs())}-${replica.id}-${++this.#count}`;
    const cancel = new AbortController();
    const stopListening = signal && onceAborted(signal, () => cancel.abort(signal.reason));
    this.#waits.set(id, { id, wants, leases, holds, cancel, checks: 0 });
    this.#checkLater();
    return wait({ ...options, signal: cancel.signal })
      .catch((error: unknown) => {
        throw cancel.signal.aborted && !signal?.aborted ? cancel.signal.reason : error;
      })
      .finally(() => {
        this.#waits.delete(id);
        stopListening?.();
      });
  }

  #checkLater(): void {
    if (this.#isCheckDue) return;
    this.#isCheckDue = true;
    realTime.setTimeout(() => void this.#check(), DEADLOCK_CHECK_MS).unref();
  }

  async #check(): Promise<void> {
    try {
      this.#endCycles(findCycles(await this.#exchangeLists()));
    } catch (error) {
      this.#seen = new Set();
      if (!isTransient(error) && !isClientError(error, 'closed'))
        this.#context.reportError(error, 'the search for deadlocks');
    }
    this.#isCheckDue = false;
    if (this.#waits.size > 0 || this.#list !== undefined) this.#checkLater();
  }

  async #exchangeLists(): Promise<readonly NestedWait[]> {
    const { client, replica } = this.#context;
    const waits = [...this.#waits.values()]
      .filter((it) => it.checks++ > 0)
      .map(({ id, wants, leases, holds }) => {
        return { id, wants, leases, holds: holds.filter((it) => it.isHeld).map((it) => it.path) };
      })
      .filter((it) => it.holds.length > 0)
      .slice(0, LISTED_WAITS_MAX);
    if (waits.length === 0) {
      const list = this.#list;
      this.#list = undefined;
      await list?.close();
      return [];
    }
    const data = JSON.stringify({ format: FORMAT, waits } satisfies WaitList);
    this.#list ??= new PersistentEphemeral(
      client,
      `${this.#folder}/${encodeName(replica.id)}`,
      data,
    );
    await this.#list.setData(data);
    const read = async (name: string): Promise<readonly NestedWait[]> => {
      const znode = await ignoreError('noNode', client.getData(`${this.#folder}/${name}`));
      const list = decodeRecord<WaitList>(znode?.data);
      return (list?.format === FORMAT && list.waits) || [];
    };
    return (await Promise.all((await listChildren(client, this.#folder)).map(read))).flat();
  }

  #endCycles(cycles: readonly (readonly NestedWait[])[]): void {
    const keyOf = (cycle: readonly NestedWait[]): string => cycle.map((it) => it.id).join();
    for (const cycle of cycles.filter((it) => this.#seen.has(keyOf(it))))
      this.#waits.get(cycle[0]!.id)?.cancel.abort(new ClusterError('DEADLOCK', describe(cycle)));
    this.#seen = new Set(cycles.map(keyOf));
  }
}

function describe(cycle: readonly NestedWait[]): string {
  const [first, ...others] = cycle.map(({ wants }) => {
    const kind = nameOf(parentOf(wants)).slice(0, -1);
    return `${kind} ${JSON.stringify(decodeName(nameOf(wants)))}`;
  });
  if (others.length === 0)
    return `this call waits for ${first} from within that same one, which is not reentrant`;
  const chain = others.map((it) => `, whose holder waits for ${it}`).join('');
  return `this call waits for ${first}${chain}, which this call's caller holds: take nested locks in the same order everywhere`;
}
