/** Finds the statements that read a counter which an earlier call has set. */
import type { Classified } from './classify.ts';
import type { Connection } from './connection.ts';
import { explain, isPlainInsert } from './costs.ts';
import { type Counter, COUNTER_FUNCTIONS, countersCalledIn } from './counters.ts';
import { SeveralRows, severalRowsRefused } from './several-rows.ts';
import { DML_VERBS, findOutside } from './syntax.ts';
import { fold, hasWord, keyAt, type Tokens, tokensOf } from './tokens.ts';

type Definition = [type: string, name: string, table: string, sql: string];

const DEFINITIONS = 'SELECT type, name, tbl_name, sql FROM sqlite_schema WHERE sql NOT NULL';
const TRIGGER_LABEL = '-- TRIGGER ';
const NONE: readonly Counter[] = [];

/** What one schema's triggers, views and defaults add to the text of a statement. */
export class SchemaCounters {
  readonly #connection: Connection;
  /** The tables in which a successful INSERT may leave `last_insert_rowid()` as it is. */
  readonly #unusualTables = new Set<string>();
  readonly #withTriggers = new Set<string>();
  readonly #readsOfTriggers = new Map<string, readonly Counter[]>();
  readonly #reads = new WeakMap<Classified, readonly Counter[]>();
  readonly #severalRows = new SeveralRows();
  /** The triggers that `SeveralRows` refuses, and one of them for each statement that fires any. */
  readonly #refusedTriggers = new Set<string>();
  readonly #refusedTriggerOf = new WeakMap<Classified, string>();
  readonly #hasReads: boolean = false;

  constructor(connection: Connection) {
    this.#connection = connection;
    const definitions = connection.query(DEFINITIONS) as Definition[];
    for (const [type, name, , sql] of definitions) this.#severalRows.add(type, name, sql);
    for (const [type, name, table, sql] of definitions) {
      if (type === 'view' || /\b(?:without|ignore)\b/i.test(sql))
        this.#unusualTables.add(fold(table));
      if (type === 'trigger') this.#withTriggers.add(fold(table));
      if (!/last_insert_rowid|changes/i.test(sql)) continue;
      const tokens = [...tokensOf(sql)];
      const isTrigger = type === 'trigger';
      const reads = isTrigger ? this.#readsOfTrigger(tokens, table) : countersCalledIn(tokens);
      if (isTrigger) this.#readsOfTriggers.set(name, reads);
      if (isTrigger && this.#severalRows.readsRowidInBody(tokens)) this.#refusedTriggers.add(name);
      this.#hasReads ||= reads.length > 0 || this.#refusedTriggers.size > 0;
    }
  }

  readsOf(statement: Classified): readonly Counter[] {
    if (!this.#hasReads || !evaluates(statement)) return statement.counterCalls;
    let reads = this.#reads.get(statement);
    if (reads === undefined) this.#reads.set(statement, (reads = this.#compiledReads(statement)));
    return reads;
  }

  /** For a statement whose `readsOf` has the rowid. */
  refusalOf(statement: Classified): Error | undefined {
    return refusalOf(statement, this.#severalRows, this.#refusedTriggerOf.get(statement));
  }

  alwaysInserts({ inserts, targets }: Classified): boolean {
    return inserts === 'always' && !this.#unusualTables.has(fold(targets[0]!));
  }

  /** Whether the bound of its cost may explain a write; see `Executor.visitsOf`. */
  mayResetChanges(statement: Classified): boolean {
    return !statement.isQuery && !isPlainInsert(statement, this.#withTriggers);
  }

  /** Most triggers read only what their own statements, or the row that fires them, have set. */
  #readsOfTrigger(tokens: Tokens, table: string): Counter[] {
    const head = tokens.slice(0, findOutside(tokens, 0, 'on'));
    const followsInsert = hasWord(head, 'after') && hasWord(head, 'insert');
    const hasRowid = followsInsert && !this.#unusualTables.has(fold(table));
    const reads = (counter: Counter, setters: readonly string[]): Counter[] => {
      const setter = tokens.findIndex(
        ({ key }, at) => setters.includes(key) && [';', 'begin'].includes(keyAt(tokens, at - 1)),
      );
      const before = setter < 0 ? tokens : tokens.slice(0, findOutside(tokens, setter, ';'));
      return countersCalledIn(before).filter((it) => it === counter);
    };
    return [
      ...(hasRowid ? [] : reads('rowid', ['insert', 'replace'])),
      ...reads('changes', [...DML_VERBS]),
    ];
  }

  /** The bytecode has the views and defaults that a statement uses, followed by its triggers. */
  #compiledReads(statement: Classified): Counter[] {
    const reads = new Set(statement.counterCalls);
    let ofTrigger: readonly Counter[] | undefined;
    for (const [, opcode, , , , operand] of explain(this.#connection, statement) ?? []) {
      const text = String(operand);
      if (opcode === 'Init' && text.startsWith(TRIGGER_LABEL)) {
        const trigger = text.slice(TRIGGER_LABEL.length);
        ofTrigger = this.#readsOfTriggers.get(trigger);
        if (this.#refusedTriggers.has(trigger)) {
          this.#refusedTriggerOf.set(statement, trigger);
          reads.add('rowid');
        }
      }
      const counter = opcode === 'Function' && COUNTER_FUNCTIONS.get(text.replace('(0)', ''));
      if (counter && ofTrigger?.includes(counter) !== false) reads.add(counter);
    }
    return [...reads];
  }
}

function refusalOf(statement: Classified, rows = new SeveralRows(), trigger?: string) {
  const isRefused = trigger !== undefined || rows.readsRowid([...tokensOf(statement.sql)]);
  return isRefused ? severalRowsRefused(trigger) : undefined;
}

/** False for a definition, which only stores its calls. */
export function evaluates({ kind, sql }: Classified): boolean {
  if (kind === 'createTable') return /\bselect\b/i.test(sql);
  return kind === 'insert' || kind === 'modify' || kind === 'query';
}

export interface CounterUse {
  /** The counters that a statement reads before any has set them. */
  readonly needed: readonly Counter[];
  /** Also those that are read only if an INSERT adds no row, or by a definition in the same call. */
  readonly wanted: readonly Counter[];
  /** Whether it needs the mode 'kept' of `countersPragma`. */
  readonly mustKeep: boolean;
  /** Set if the write must not be proposed. */
  readonly refusal?: Error | undefined;
}

const UNUSED: CounterUse = { needed: NONE, wanted: NONE, mustKeep: false };

/** @param schema undefined to go by the text alone */
export function counterUseOf(
  statements: readonly Classified[],
  schema: SchemaCounters | undefined,
): CounterUse {
  const readsOf = (it: Classified) => schema?.readsOf(it) ?? it.counterCalls;
  if (statements.every((it) => readsOf(it).length === 0)) return UNUSED;
  const [needed, wanted] = [new Set<Counter>(), new Set<Counter>()];
  const set = { rowid: 'never', changes: 'never' };
  let mustKeep = false;
  let refusal: Error | undefined;
  for (const statement of statements.slice(0, statements.findLastIndex(evaluates) + 1)) {
    for (const counter of readsOf(statement)) {
      if (counter === 'rowid')
        refusal ??= schema ? schema.refusalOf(statement) : refusalOf(statement);
      mustKeep ||= counter === 'changes' && schema?.mayResetChanges(statement) !== false;
      if (set[counter] !== 'always') wanted.add(counter);
      if (set[counter] === 'never' && evaluates(statement)) needed.add(counter);
    }
    if (statement.kind === 'insert' || statement.kind === 'modify') set.changes = 'always';
    if (statement.inserts === 'never' || set.rowid === 'always') continue;
    set.rowid = schema?.alwaysInserts(statement) === true ? 'always' : 'maybe';
  }
  return { needed: [...needed], wanted: [...wanted], mustKeep, refusal };
}

/** For replicas that cannot keep `changes()`: they agree on it only if it starts at 0. */
export const withoutKeeping = ({ needed, wanted }: CounterUse): CounterUse => ({
  needed: needed.filter((counter) => counter === 'rowid'),
  wanted: wanted.filter((counter) => counter === 'rowid'),
  mustKeep: false,
});
