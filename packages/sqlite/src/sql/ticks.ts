/*
 * Neither driver can interrupt a statement, but a function that it calls can throw. This gives each
 * table of a statement a condition that is always true, and calls such a function for every row.
 *
 * The result is only a candidate: `Costs` checks its bytecode against that of the original.
 */
import type { Schema, Table } from './schema.ts';
import { commonTableAt, findOutside, qualifiedNameAt, targetOf, verbPosition } from './syntax.ts';
import { closingOf, endOf, fold, keyAt, nameOf, type Tokens, tokensOf } from './tokens.ts';
import { type Insertion, sourceOf, withInsertions } from './tokens.ts';
import { quoteName } from './values.ts';

export const TICK = '_bellwether_tick';

const wordsOf = (text: string): ReadonlySet<string> => new Set(text.split(' '));
const AFTER_WHERE = wordsOf('group having window order limit union except intersect returning )');
const JOIN_WORDS = wordsOf('natural left right full inner cross outer join');
const AFTER_ALIAS = wordsOf('on using indexed not set');

/** A table, view or table-valued function in a FROM clause, or the target of an UPDATE. */
interface Item {
  readonly start: number;
  readonly end: number;
  /** Its conditions must then be part of its ON clause. */
  readonly isOuter: boolean;
}

/** Adds ticks to one statement, and to the views that it reads. */
export class Ticker {
  /** How many ticks the last text could have had. */
  places = 0;
  readonly virtualTables = new Set<Table>();
  readonly #schema: Schema;
  readonly #sql: string;
  #isWanted: (place: number) => boolean = () => true;
  readonly #commonTables = new Set<string>();

  constructor(sql: string, schema: Schema) {
    this.#sql = sql;
    this.#schema = schema;
  }

  textWith(isWanted: (place: number) => boolean): string {
    this.places = 0;
    this.#isWanted = isWanted;
    return this.#rewrite(this.#sql, []);
  }

  /** @param views those that enclose the text */
  #rewrite(sql: string, views: readonly string[]): string {
    const tokens = [...tokensOf(sql)];
    for (const at of tokens.keys()) {
      if (commonTableAt(tokens, at) >= 0) this.#commonTables.add(fold(nameOf(tokens[at])));
    }
    const insertions: Insertion[] = [];
    for (const items of clausesOf(tokens)) {
      const ticks: string[] = [];
      for (const item of items) {
        insertions.push(...this.#expansionOf(tokens, item, views));
        const tick = this.#tickOf(tokens, item);
        const on = item.isOuter ? findOutside(tokens.slice(0, item.end), item.start, 'on') : -1;
        if (tick === undefined) continue;
        if (on < 0) ticks.push(tick);
        else insertions.push(...precede(tokens, on, item.end, tick));
      }
      if (ticks.length > 0) insertions.push(...inWhere(tokens, items.at(-1)!.end, ticks));
    }
    return withInsertions(sql, insertions);
  }

  #tickOf(tokens: Tokens, item: Item): string | undefined {
    const { name, end } = qualifiedNameAt(tokens, item.start);
    if (name === '' || this.#commonTables.has(fold(name))) return undefined;
    const table = this.#schema.find(name);
    const isFunction = table === undefined && keyAt(tokens, end) === '(';
    const column = isFunction || table?.type === 'virtual' ? 'rowid' : table?.key[0]?.name;
    if (table?.type === 'virtual') this.virtualTables.add(table);
    if (column === undefined || !this.#isWanted(this.places++)) return undefined;
    // The column puts the call into this table's loop. The likelihood leaves the plan as it is.
    const key = `${quoteName(aliasOf(tokens, item) ?? name)}.${quoteName(column)}`;
    return `likelihood(coalesce(${TICK}(), ${key}), 1.0)`;
  }

  /** A view becomes a subquery, in which a common table of the same name hides it. */
  #expansionOf(tokens: Tokens, item: Item, views: readonly string[]): Insertion[] {
    const { schema, name } = qualifiedNameAt(tokens, item.start);
    const view = schema === '' ? this.#schema.find(name) : undefined;
    const isTarget =
      keyAt(tokens, item.start - 2) === 'delete' || keyAt(tokens, item.end) === 'set';
    if (view?.type !== 'view' || isTarget || views.includes(view.name)) return [];
    // A common table could also hide what the view reads.
    if ([...this.#commonTables].some((it) => this.#schema.has(it))) return [];
    const definition = [...tokensOf(view.sql)];
    const as = findOutside(definition, 0, 'as');
    const open = definition.slice(0, as).findIndex(({ key }) => key === '(');
    const columns = open < 0 ? '' : sourceOf(view.sql, definition.slice(open, as));
    const body = this.#rewrite(sourceOf(view.sql, definition.slice(as + 1)), [...views, view.name]);
    const token = tokens[item.start]!;
    const alias = aliasOf(tokens, item) === undefined ? ` AS ${token.text}` : '';
    return [
      [token.start, `(WITH ${token.text}${columns} AS (${body}) SELECT * FROM `],
      [endOf(token), `)${alias}`],
    ];
  }
}

/** The items that share a WHERE clause. */
function* clausesOf(tokens: Tokens): Generator<Item[]> {
  const verb = verbPosition(tokens);
  let ownFrom = -1;
  if (keyAt(tokens, verb) === 'update') {
    const { schema, end } = targetOf(tokens, verb);
    const set = findOutside(tokens, end, 'set');
    const target = { start: end - (schema === '' ? 1 : 3), end: set, isOuter: false };
    ownFrom = findEnd(tokens, set, (at) => isFrom(tokens, at) || keyAt(tokens, at) === 'where');
    const none = { start: ownFrom, end: ownFrom, isOuter: false };
    yield [target, ...(isFrom(tokens, ownFrom) ? itemsAfter(tokens, ownFrom) : [none])];
  }
  for (const at of tokens.keys()) {
    if (at !== ownFrom && isFrom(tokens, at)) yield itemsAfter(tokens, at);
  }
}

const isFrom = (tokens: Tokens, at: number): boolean =>
  keyAt(tokens, at) === 'from' && keyAt(tokens, at - 1) !== 'distinct';

function itemsAfter(tokens: Tokens, from: number): Item[] {
  const isJoin = (at: number): boolean => {
    while (keyAt(tokens, at) !== 'join' && JOIN_WORDS.has(keyAt(tokens, at))) at++;
    return keyAt(tokens, at) === 'join';
  };
  const isEnd = (at: number): boolean =>
    [',', 'where'].includes(keyAt(tokens, at)) || (keyAt(tokens, at - 1) !== '.' && isJoin(at));
  const items: Item[] = [];
  for (let start = from + 1, isOuter = false; ;) {
    const end = findEnd(tokens, start, isEnd);
    items.push({ start, end, isOuter });
    if (keyAt(tokens, end) !== ',' && !isJoin(end)) return items;
    start = (keyAt(tokens, end) === ',' ? end : findOutside(tokens, end, 'join')) + 1;
    isOuter = tokens.slice(end, start).some(({ key }) => key === 'left' || key === 'full');
  }
}

/** The first position outside of parentheses that `isEnd` accepts, or that follows any WHERE. */
function findEnd(tokens: Tokens, from: number, isEnd?: (at: number) => boolean): number {
  for (let at = from; at < tokens.length; at++) {
    const key = keyAt(tokens, at);
    const isUpsert = key === 'on' && keyAt(tokens, at + 1) === 'conflict';
    if (AFTER_WHERE.has(key) || isUpsert || isEnd?.(at) === true) return at;
    if (key === '(') at = closingOf(tokens, at);
  }
  return tokens.length;
}

function aliasOf(tokens: Tokens, { start, end }: Item): string | undefined {
  let at = qualifiedNameAt(tokens, start).end;
  if (keyAt(tokens, at) === '(') at = closingOf(tokens, at) + 1;
  if (keyAt(tokens, at) === 'as') at++;
  return at < end && !AFTER_ALIAS.has(keyAt(tokens, at)) ? nameOf(tokens[at]) : undefined;
}

/** @param at the position of the WHERE clause, or where it would be */
function inWhere(tokens: Tokens, at: number, ticks: readonly string[]): Insertion[] {
  const condition = ticks.join(' AND ');
  if (keyAt(tokens, at) === 'where') return precede(tokens, at, findEnd(tokens, at), condition);
  return [[endOf(tokens[at - 1]!), ` WHERE ${condition} `]];
}

/** SQLite tests conditions in the order of the text. */
const precede = (tokens: Tokens, keyword: number, end: number, condition: string): Insertion[] => [
  [endOf(tokens[keyword]!), ` ${condition} AND (`],
  [endOf(tokens[end - 1]!), ')'],
];
