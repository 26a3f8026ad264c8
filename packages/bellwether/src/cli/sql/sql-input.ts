/* Divides the input of `bellwether sql` into statements and commands. */
import { TextDecoder } from 'node:util';
import { sourceOf, statementsOf } from '@bellwether/sqlite/internal';
import { UserError } from '../../common/user-error.ts';

/** For one line, and for the lines of one statement or transaction. */
export const INPUT_CHARACTERS_MAX = 16 * 1024 * 1024;
/** Appended to the input, it becomes a part of the statement that is not finished. */
const SENTINEL = 'x';

export interface Step {
  /** A statement without its semicolon, or a command that begins with a dot. */
  readonly text: string;
  /** Its first tokens in lower case, with one space between them. */
  readonly opening: string;
  readonly line: number;
}

export class SqlInput {
  #text = '';
  /** The line on which `#text` begins. */
  #line = 1;

  /** True unless a statement or a comment is unfinished. */
  get isEmpty(): boolean {
    const [first] = statementsOf(this.#text + SENTINEL);
    return first?.[0]!.start === this.#text.length;
  }

  /** Returns the steps that this line completes. */
  add(line: string): readonly Step[] {
    if (/^\s*\./.test(line) && this.isEmpty) {
      this.#skip(this.#text.length);
      return [{ text: line.trim(), opening: '.', line: this.#line++ }];
    }
    this.#text += `${line}\n`;
    checkLength(this.#text);
    if (!/;|\*\//.test(line)) return [];
    const last = [...statementsOf(this.#text + SENTINEL)].at(-1) ?? [];
    const { start = 0, text = '' } = last.at(-1) ?? {};
    const isInComment = start + text.length <= this.#text.length;
    return isInComment ? [] : this.#take(last[0]!.start);
  }

  /** The last statement needs no semicolon. */
  end(): readonly Step[] {
    return this.#take(this.#text.length);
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

/** Reads UTF-8, or UTF-16 with a byte order mark. CRLF stays, as it may be in a string. */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  let rest = '';
  let hasNewline = false;
  for await (const chunk of chunks) {
    const encoding = chunk[0] === 0xff ? 'utf-16le' : chunk[0] === 0xfe ? 'utf-16be' : 'utf-8';
    decoder ??= new TextDecoder(encoding, { fatal: true });
    const lines = decoded(decoder, chunk).split('\n');
    lines[0] = rest + lines[0]!;
    rest = lines.pop()!;
    checkLength(rest);
    hasNewline ||= lines.length > 0;
    yield* lines;
  }
  if (decoder !== undefined) rest += decoded(decoder, undefined);
  // With only carriage returns, a first comment would hide the whole script.
  yield* hasNewline ? [rest] : rest.split('\r');
}

function decoded(decoder: TextDecoder, chunk: Uint8Array | undefined): string {
  try {
    return decoder.decode(chunk, { stream: chunk !== undefined });
  } catch {
    throw new UserError(`the input is not valid ${decoder.encoding}: save the script as UTF-8`);
  }
}

function checkLength({ length }: string): void {
  if (length <= INPUT_CHARACTERS_MAX) return;
  throw new UserError(`a line or statement has over ${INPUT_CHARACTERS_MAX} characters: split it`);
}
