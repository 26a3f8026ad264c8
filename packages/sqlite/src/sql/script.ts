/**
 * Turns a script into the statements of one write. The write is atomic, so the script's own
 * transactions matter only if it rolls them back.
 */
import {
  checkedText,
  checkInWrite,
  type Classified,
  classify,
  classifyTokens,
} from './classify.ts';
import { beginsAsDump, controlOf, FAILED_DUMP, isNotNeeded } from './dump.ts';
import { NO_COMMIT, Sequences, withPortableValues } from './dump.ts';
import { atStatement } from './failures.ts';
import { badArgument } from './parameters.ts';
import { DELETE_ACTIONS } from './pragmas.ts';
import { savepointSql } from './steps.ts';
import { sourceOf, statementsOf, type Tokens, tokensOf } from './tokens.ts';

/** A transaction logs only `sql`, so that must have the same effect by itself. */
export interface ScriptStatement extends Classified {
  /** Of the script's statement that it stands for, from 0. */
  readonly position: number;
}

const SAVEPOINT = '"the transaction of a script"';
const NOTHING = 'PRAGMA writable_schema = OFF';
const OF_BELLWETHER = /^(?:CREATE TABLE (?:IF NOT EXISTS )?|INSERT INTO )"?_bellwether_/;

/**
 * Begins a script that version 1 would run without `withDeleteActions`, as a replay of its log still
 * must. That version logs no NUL, and a comment leaves the hash of a migration as it is.
 */
const VERSION_2 = '/*\0*/';

/** A write asks for the statements of its script several times in a row. */
let latest: WeakRef<{ script: string; statements: readonly ScriptStatement[] }> | undefined;

/** @throws SqlError with a `statementIndex` */
export function classifyScript(script: string): readonly ScriptStatement[] {
  const known = latest?.deref();
  if (known !== undefined && known.script === script) return known.statements;
  const isMarked = typeof script === 'string' && script.startsWith(VERSION_2);
  const plain = build(checkedText(isMarked ? script.slice(VERSION_2.length) : script));
  const statements = isMarked || !isOfVersion1(plain) ? withDeleteActions(plain) : plain;
  latest = new WeakRef({ script, statements });
  return statements;
}

function build(text: string): ScriptStatement[] {
  const builder = new Builder(text);
  try {
    for (const tokens of statementsOf(text)) builder.add(tokens);
    return builder.end();
  } catch (error) {
    throw atStatement(error, builder.position);
  }
}

class Builder {
  position = 0;
  readonly #text: string;
  readonly #isDump: boolean;
  readonly #statements: ScriptStatement[] = [];
  /** A dump's virtual tables. Until they are added, their parts are ordinary tables. */
  readonly #virtualTables: ScriptStatement[] = [];
  /** Where the open BEGIN is in `#statements`. */
  #beginAt: number | undefined;
  /** Set by a COMMIT without a BEGIN: the script expects a migrator's transaction around it. */
  #isEnclosed = false;
  readonly #sequences = new Sequences('script');

  constructor(text: string) {
    this.#text = text;
    this.#isDump = beginsAsDump(text);
  }

  add(tokens: Tokens): void {
    const sql = sourceOf(this.#text, tokens);
    const [control, savepoint] = [controlOf(tokens), savepointSql(sql)];
    if (control !== undefined) this.#control(control);
    else if (savepoint !== undefined) this.#push(savepointOf(savepoint));
    else if (this.#isDump) this.#addOfDump(sql, tokens);
    else this.#push(classifyTokens(this.#text, tokens));
    this.position++;
  }

  end(): ScriptStatement[] {
    if (this.#beginAt === undefined || this.#isEnclosed) {
      return [...this.#statements, ...this.#virtualTables];
    }
    this.position = this.#statements[this.#beginAt]!.position;
    throw badArgument(NO_COMMIT);
  }

  #push(statement: Classified): void {
    if (statement.kind !== 'foreignKeysOff') checkInWrite(statement);
    if (statement.placeholders.count > 0) {
      throw badArgument('a script cannot have parameters: use batch()');
    }
    const list = statement.kind === 'addVirtualTable' ? this.#virtualTables : this.#statements;
    list.push({ ...statement, position: this.position });
  }

  #addOfDump(sql: string, tokens: Tokens): void {
    if (isNotNeeded(sql) || OF_BELLWETHER.test(sql)) return;
    const steps = this.#sequences.translate(sql);
    if (steps !== undefined) return steps.forEach((step) => this.#push(classify(step)));
    const portable = withPortableValues(sql);
    if (portable === sql) this.#push(classifyTokens(this.#text, tokens));
    else this.#push(classifyTokens(portable, [...tokensOf(portable)]));
  }

  #control(control: 'begin' | 'commit' | 'rollback'): void {
    const [statements, beginAt] = [this.#statements, this.#beginAt];
    statements.push(...this.#virtualTables.splice(0));
    if (control === 'begin' && beginAt !== undefined) {
      throw badArgument('BEGIN follows another BEGIN: add a COMMIT, or use SAVEPOINT');
    }
    this.#beginAt = control === 'begin' ? statements.length : undefined;
    this.#isEnclosed ||= control === 'commit' && beginAt === undefined;
    if (control !== 'rollback') return this.#push(classify(NOTHING));
    if (beginAt === undefined) throw badArgument('ROLLBACK has no BEGIN: add one before it');
    if (this.#isDump) throw badArgument(FAILED_DUMP);
    statements[beginAt] = { ...statements[beginAt]!, ...savepointOf(`SAVEPOINT ${SAVEPOINT}`) };
    for (const verb of ['ROLLBACK TO', 'RELEASE']) this.#push(savepointOf(`${verb} ${SAVEPOINT}`));
  }
}

function savepointOf(sql: string): Classified {
  return { ...classify(NOTHING), kind: 'savepoint', sql, executable: sql };
}

const isOfVersion1 = (statements: readonly Classified[]): boolean =>
  statements.every(({ version }) => version === 1);

/** Marks a script whose result depends on the version. */
export function forProposal(script: string): string {
  const statements = classifyScript(script);
  const differs = isOfVersion1(statements) && expectingActions(statements).includes(true);
  return differs ? VERSION_2 + script : script;
}

/**
 * Foreign keys can only be off for a whole write. Tells for each statement whether it is outside
 * the sections that ask for that, and so misses their actions.
 */
function expectingActions(statements: readonly Classified[]): boolean[] {
  if (!statements.some((it) => it.kind === 'foreignKeysOff')) return [];
  let areOn = true;
  return statements.map((it) => {
    areOn = it.kind === 'foreignKeysOn' || (areOn && it.kind !== 'foreignKeysOff');
    return areOn && it.kind === 'modify';
  });
}

function withDeleteActions(statements: ScriptStatement[]): ScriptStatement[] {
  const expects = expectingActions(statements);
  return statements.flatMap((statement, at) => {
    if (!expects[at]) return [statement];
    const set = (value: string, neighbour: number) =>
      expects[neighbour]
        ? []
        : [{ ...statement, ...classify(`PRAGMA ${DELETE_ACTIONS} = ${value}`) }];
    return [...set('ON', at - 1), statement, ...set('OFF', at + 1)];
  });
}
