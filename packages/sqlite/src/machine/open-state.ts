import { StateDamaged, type CommandContext } from '@bellwether/cluster';
import { Store } from '../files/store.ts';
import { applyImportStep, isEmpty, type ImportState } from '../import/staging.ts';
import { Reader } from '../sql/reader.ts';
import { Writer, type Outcome } from '../sql/writer.ts';
import type { Transactions } from '../types.ts';
import type { Announce, ImportStep } from './commands.ts';

/** The names of each replica's transaction functions, by its id. */
export type Announcements = Readonly<Record<number, readonly string[] | undefined>>;

/** The replicated state that is not the user's. It is replaced as a whole when it changes. */
export interface Control {
  readonly announcements: Announcements;
  readonly import?: ImportState | undefined;
}

const CONTROL_KEY = 'control';

/** A replica's database while it is open. */
export class OpenState {
  readonly store: Store;
  readonly writer: Writer;
  readonly reader: Reader;
  #control: Control;

  private constructor(store: Store, transactions: Transactions) {
    this.store = store;
    this.writer = new Writer(store.writing, transactions);
    this.reader = new Reader(store.reading, this.writer);
    const stored = this.writer.getMeta(CONTROL_KEY);
    this.#control = typeof stored === 'string' ? JSON.parse(stored) : { announcements: {} };
  }

  /** @throws StateDamaged; system errors */
  static async open(path: string, transactions: Transactions): Promise<OpenState> {
    const store = await Store.open(path);
    try {
      const state = new OpenState(store, transactions);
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
    return isEmpty(this.store.writing);
  }

  get tables(): string[] {
    const list = this.store.writing.query('PRAGMA main.table_list') as [string, string, string][];
    const tables = list.filter(([, , type]) => type === 'table' || type === 'virtual');
    const names = tables.map(([, name]) => name);
    return names.filter((name) => !/^(?:_bellwether|sqlite)_/.test(name)).toSorted();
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
