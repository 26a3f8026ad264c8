/* Divides the input of `bellwether sql` into statements and commands. */
import {
  classify,
  decodeScript,
  sourceOf,
  statementsOf,
  tokensOf,
} from '@bellwether/sqlite/internal';
import { UserError } from '../../common/user-error.ts';

/** For one line, and for the lines of one statement. */
export const INPUT_CHARACTERS_MAX = 16 * 1024 * 1024;
/** Appended to the input, it becomes a part of the statement that is not finished. */
const SENTINEL = 'x';
const COMMENT = '/*';

export interface Step {
  /** A statement without its semicolon, or a command that begins with a dot. */
  readonly text: string;
  /** Its first tokens in lower case, with one space between them. */
  readonly opening: string;
  readonly line: number;
}

/** Undefined for a savepoint, and for SQL whose refusal is left to the write. */
export function classified({ text }: Step): ReturnType<typeof classify> | undefined {
  try {
    return classify(text);
  } catch {
    return undefined;
  }
}

export class SqlInput {
  #text = '';
  /** The line on which `#text` begins. */
  #line = 1;
  /** The start of the quote or the comment in which `#text` ends. */
  #opener = '';
  /** True if `#text` has gained a semicolon since it was last divided. */
  #mayHaveEnded = false;

  /** True unless a statement or a comment is unfinished. */
  get isEmpty(): boolean {
    return this.#opener === '' && tokensOf(this.#text).next().done === true;
  }

  /** Returns the steps that this line completes. */
  add(line: string): readonly Step[] {
    if (/^\s*\./.test(line) && this.isEmpty) {
      this.#skip(this.#text.length);
      return [{ text: line.trim(), opening: '.', line: this.#line++ }];
    }
    this.#text += `${line}\n`;
    checkLength(this.#text);
    this.#scan(line);
    if (!this.#mayHaveEnded || this.#opener === COMMENT) return [];
    this.#mayHaveEnded = false;
    const unfinished = [...statementsOf(this.#text + SENTINEL)].at(-1)!;
    return this.#take(unfinished[0]!.start);
  }

  /** The last statement needs no semicolon. */
  end(): readonly Step[] {
    return this.#take(this.#text.length);
  }

  /** Reads only the new line, because a long statement may have a quoted semicolon on each. */
  #scan(line: string): void {
    const sql = `${this.#opener} ${line}\n${SENTINEL}`;
    // Only a comment can hide the sentinel.
    this.#opener = COMMENT;
    for (const { key, text, start } of tokensOf(sql)) {
      this.#mayHaveEnded ||= key === ';';
      if (start + text.length === sql.length) this.#opener = text === SENTINEL ? '' : text[0]!;
    }
  }

  #take(length: number): readonly Step[] {
    const sql = this.#text.slice(0, length);
    let at = 0;
    const steps = Array.from(statementsOf(sql), (tokens) => {
      this.#skip(tokens[0]!.start - at);
      at = tokens[0]!.start;
      const opening = tokens.slice(0, 6).map(({ text }) => text.toLowerCase());
      return { text: sourceOf(sql, tokens), opening: opening.join(' '), line: this.#line };
    });
    this.#skip(length - at);
    return steps;
  }

  #skip(length: number): void {
    this.#line += this.#text.slice(0, length).split('\n').length - 1;
    this.#text = this.#text.slice(length);
  }
}

/** CRLF stays, as it may be in a string. */
export async function* linesOf(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<string> {
  let rest = '';
  for await (const text of decodeScript(chunks)) {
    const lines = text.split('\n');
    lines[0] = rest + lines[0]!;
    rest = lines.pop()!;
    checkLength(rest);
    yield* lines;
  }
  yield rest;
}

function checkLength({ length }: string): void {
  if (length <= INPUT_CHARACTERS_MAX) return;
  throw new UserError(`a line or statement has over ${INPUT_CHARACTERS_MAX} characters: split it`);
}

/** Whether it is a query, or has RETURNING. */
export const hasRows = (step: Step): boolean =>
  classified(step)?.isQuery === true ||
  (/returning/i.test(step.text) && [...tokensOf(step.text)].some(({ key }) => key === 'returning'));
