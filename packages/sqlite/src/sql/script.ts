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
import { beginsAsDump, controlOf, CREATE_SEQUENCE, FAILED_DUMP, isNotNeeded } from './dump.ts';
import { NO_COMMIT, withPortableValues, writesSequence } from './dump.ts';
import { atStatement } from './failures.ts';
import { badArgument } from './parameters.ts';
import { DELETE_ACTIONS } from './pragmas.ts';
import { savepointSql } from './steps.ts';
import { verbPosition } from './syntax.ts';
import { keyAt, sourceOf, statementsOf, type Tokens, tokensOf } from './tokens.ts';

/** A transaction logs only `sql`, so that must have the same effect by itself. */
export interface ScriptStatement extends Classified {
  /** Of the script's statement that it stands for, from 0. */
  readonly position: number;
}

const SAVEPOINT = '"the transaction of a script"';
const NOTHING = 'PRAGMA writable_schema = OFF';
const OF_BELLWETHER = /^(?:CREATE TABLE (?:IF NOT EXISTS )?|INSERT INTO )"?_bellwether_/;

/** A write asks for the statements of its script several times in a row. */
let latest: WeakRef<{ script: string; statements: readonly ScriptStatement[] }> | undefined;

/** @throws SqlError with a `statementIndex` */
export function classifyScript(script: string): readonly ScriptStatement[] {
  const known = latest?.deref();
  if (known !== undefined && known.script === script) return known.statements;
  const statements = build(checkedText(script));
  latest = new WeakRef({ script, statements });
  return statements;
}

function build(text: string): ScriptStatement[] {
  const builder = new Builder(text);
  try {
    for (const tokens of statementsOf(text)) builder.add(tokens);
    return withDeleteActions(builder.end());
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
  #hasSequence = false;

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
    if (!this.#hasSequence && writesSequence(sql)) {
      this.#hasSequence = true;
      for (const step of CREATE_SEQUENCE) this.#push(classify(step));
    }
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

/**
 * Foreign keys can only be off for a whole write, but a DELETE before the pragma expects them to
 * cascade. A script that version 1 accepts must keep its result, in which they do not.
 */
function withDeleteActions(statements: ScriptStatement[]): ScriptStatement[] {
  const offAt = statements.findIndex(({ kind }) => kind === 'foreignKeysOff');
  if (offAt <= 0 || statements.every(({ version }) => version === 1)) return statements;
  return statements.flatMap((statement, at) => {
    const tokens = at < offAt && statement.kind === 'modify' ? [...tokensOf(statement.sql)] : [];
    if (keyAt(tokens, verbPosition(tokens)) !== 'delete') return [statement];
    const set = (value: string) => ({
      ...statement,
      ...classify(`PRAGMA ${DELETE_ACTIONS} = ${value}`),
    });
    return [set('ON'), statement, set('OFF')];
  });
}
