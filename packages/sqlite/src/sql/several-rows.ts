/*
 * In an INSERT of several rows, plain SQLite usually gives `last_insert_rowid()` the rowid of the
 * statement's previous row. The guards make it compute all rows first, so such a call is refused.
 */
import { countersCalledIn } from './counters.ts';
import { refused } from './failures.ts';
import { findOutside, sourcesOf, targetOf, verbPosition } from './syntax.ts';
import { closingOf, fold, keyAt, type Tokens, tokensOf } from './tokens.ts';

const WITHOUT_ROWID = /\)[\s\w,]*\bwithout\s+rowid\b[\s\w,]*$/i;
const COMBINES_ROWS = ['from', 'union'];

/** What one schema adds to the text of an INSERT. */
export class SeveralRows {
  readonly #withoutRowid = new Set<string>();
  readonly #views = new Map<string, string>();

  add(type: string, name: string, sql: string): void {
    if (type === 'view') this.#views.set(fold(name), sql);
    if (type === 'table' && WITHOUT_ROWID.test(sql)) this.#withoutRowid.add(fold(name));
  }

  /** Whether it is an INSERT that may read the rowid for a row after its first. */
  readsRowid(tokens: Tokens): boolean {
    const verb = verbPosition(tokens);
    if (!['insert', 'replace'].includes(keyAt(tokens, verb))) return false;
    const target = targetOf(tokens, verb);
    if (this.#withoutRowid.has(fold(target.name))) return false;
    const end = findOutside(tokens, target.end, 'do', 'returning');
    const source = tokens.slice(target.end, end < 0 ? undefined : end);
    const later = laterRowsOf(source);
    return later.length > 0 && this.#calls([...tokens.slice(0, verb), ...later], new Set());
  }

  /** The same for any statement of a trigger. */
  readsRowidInBody(trigger: Tokens): boolean {
    return trigger.some(
      ({ key }, at) =>
        (key === 'begin' || key === ';') &&
        this.readsRowid(trigger.slice(at + 1, findOutside(trigger, at + 1, ';'))),
    );
  }

  #calls(tokens: Tokens, seen: Set<string>): boolean {
    if (countersCalledIn(tokens).includes('rowid')) return true;
    return sourcesOf(tokens).some((name) => {
      const view = seen.has(name) ? undefined : this.#views.get(name);
      return view !== undefined && this.#calls([...tokensOf(view)], seen.add(name));
    });
  }
}

/** The tokens that may be evaluated after a row has been inserted. */
function laterRowsOf(source: Tokens): Tokens {
  const limit = findOutside(source, 0, 'limit');
  const isOneRow = limit >= 0 && source[limit + 1]?.text === '1';
  if (isOneRow && ['', 'on', 'offset'].includes(keyAt(source, limit + 2))) return [];
  if (findOutside(source, 0, ...COMBINES_ROWS) >= 0) return source;
  const values = findOutside(source, 0, 'values');
  const next = values < 0 ? -1 : closingOf(source, values + 1) + 1;
  return keyAt(source, next) === ',' ? source.slice(next) : [];
}

export const severalRowsRefused = (trigger: string | undefined): Error =>
  refused(
    `last_insert_rowid() in an INSERT that may add several rows`,
    'SQLite would change it with each row; ' +
      (trigger === undefined
        ? 'pass the id as a parameter, select it by its key, or add LIMIT 1'
        : `in the trigger ${trigger}, use new.rowid or one INSERT for each row`),
  );
