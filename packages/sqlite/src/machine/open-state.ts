import { StateDamaged, type CommandContext } from '@bellwether/cluster';
import { Compactor } from '../files/compactor.ts';
import type { Snapshot } from '../files/snapshot.ts';
import { Store } from '../files/store.ts';
import { applyImportStep, isEmpty, type ImportState } from '../import/staging.ts';
import { OUTBOX } from '../outbox/format.ts';
import { isBusy, Postponed } from '../sql/failures.ts';
import type { Reader } from '../sql/reader.ts';
import { Writer, type Outcome } from '../sql/writer.ts';
import type { Timing } from '../timing.ts';
import type { Transactions } from '../types.ts';
import { Applier, type ApplierOwner, isUsersTable } from './applier.ts';
import type { Announce, ImportStep } from './commands.ts';
import { ForeignLock } from './foreign-lock.ts';
import { Reads } from './reads.ts';
import { Rehearsals } from './rehearsals.ts';
import { WriteAccess } from './write-access.ts';

/** The names of each replica's transaction functions, by its id. */
export type Announcements = Readonly<Record<number, readonly string[] | undefined>>;

/** The replicated state that is not the user's. It is replaced as a whole when it changes. */
export interface Control {
  readonly announcements: Announcements;
  readonly import?: ImportState | undefined;
}

export interface StateOwner extends ApplierOwner {
  readonly transactions: Transactions;
  readonly timing: Timing;
}

const CONTROL_KEY = 'control';
const TABLES = 'PRAGMA main.table_list';

/** A replica's database while it is open. */
export class OpenState {
  readonly store: Store;
  readonly writer: Writer;
  readonly reader: Reader;
  readonly reads: Reads;
  readonly applier: Applier;
  readonly rehearsals: Rehearsals;
  readonly compactor: Compactor;
  readonly #access: WriteAccess;
  #control: Control;

  private constructor(store: Store, owner: StateOwner) {
    const { transactions, timing } = owner;
    this.store = store;
    this.writer = new Writer(store.writing, transactions);
    this.#access = new WriteAccess(store, this.writer, timing.log);
    this.applier = new Applier(this.writer, this.#access, timing, owner);
    this.rehearsals = new Rehearsals(store, this.writer, this.#access, timing);
    this.reads = new Reads(store, this.applier, timing);
    this.reader = this.reads.readers.usual;
    const stored = this.writer.getMeta(CONTROL_KEY);
    this.#control = typeof stored === 'string' ? JSON.parse(stored) : { announcements: {} };
    this.compactor = new Compactor(this, timing.log);
  }

  /** @throws StateDamaged; system errors */
  static open(path: string, owner: StateOwner): Promise<OpenState> {
    return new ForeignLock(path, owner.timing.log).outlast(() =>
      OpenState.#open(path, owner).catch((error: unknown) => {
        throw isBusy(error) ? new Postponed('locked') : error;
      }),
    );
  }

  static async #open(path: string, owner: StateOwner): Promise<OpenState> {
    const store = await Store.open(path);
    try {
      const state = new OpenState(store, owner);
      if (state.writer.appliedIndex > 0 || state.isEmpty) return state;
      throw new StateDamaged(`${path} was not written by this replica: to use it, set importFrom`);
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  get control(): Control {
    return this.#control;
  }

  get isEmpty(): boolean {
    return isEmpty(this.store.reading);
  }

  get tables(): string[] {
    // The pragma does not notice by itself that another connection has changed the schema.
    this.store.reading.exec('SELECT 1 FROM sqlite_schema LIMIT 1');
    const list = this.store.reading.query(TABLES) as [string, string, string][];
    const tables = list.filter(([, , type]) => type === 'table' || type === 'virtual');
    const names = tables.map(([, name]) => name);
    return names.filter((it) => isUsersTable(it) && it !== OUTBOX).toSorted();
  }

  /** Why this replica applies no writes, although its peers may. */
  get problem(): string | undefined {
    return this.#access.foreignLock.problem;
  }

  /** Runs `work` while nothing else writes, and with every commit in the file. */
  exclusively<T>(work: () => T | Promise<T>): Promise<T> {
    return this.#access.take('write', async () => {
      if (!this.writer.isStored) await this.#access.patiently(() => this.writer.store());
      return work();
    });
  }

  /** Pins the state of the last commit, or of the one that is in progress. */
  beginSnapshot(): Promise<Snapshot> {
    const begin = (): Promise<Snapshot> => this.store.beginSnapshot();
    const isInFile = this.writer.isStored || this.store.files.lostPath !== undefined;
    return isInFile && !this.#access.isWriting ? begin() : this.exclusively(begin);
  }

  async flush(): Promise<void> {
    if (!this.writer.isStored) await this.exclusively(() => undefined);
    await this.store.files.flush();
  }

  async close(): Promise<void> {
    this.compactor.close();
    await Promise.all([this.#access.close(), this.reads.close()]);
    await this.store.close();
  }

  /** The value of an import step is the attempt that it has advanced, or undefined if refused. */
  applyControl(command: Announce | ImportStep, context: CommandContext): Outcome {
    return this.writer.applyWith(context, (connection) => {
      const before = this.#control;
      const control =
        command.kind === 'announce'
          ? { ...before, announcements: announced(before.announcements, command, context.origin) }
          : { ...before, import: applyImportStep(connection, before.import, command, context) };
      storeControl(this.writer, control);
      this.#control = control;
      return control.import === before.import ? undefined : control.import?.attempt;
    });
  }
}

export function storeControl(writer: Writer, control: Control): void {
  writer.setMeta(CONTROL_KEY, JSON.stringify(control));
}

function announced(before: Announcements, command: Announce, origin: number): Announcements {
  const kept = Object.entries(before).filter(([id]) => !command.forget.includes(Number(id)));
  return { ...Object.fromEntries(kept), [origin]: command.names };
}
