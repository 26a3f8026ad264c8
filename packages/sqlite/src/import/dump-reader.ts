/* Divides a file of SQL into statements. It works on bytes: a dump's text need not be UTF-8. */
import { isUtf8 } from 'node:buffer';
import { isInsideTrigger, nameOf, replaceTokens, tokensOf } from '../sql/tokens.ts';
import { UPKEEP_LIMITS } from '../files/limits.ts';

const { dumpStatementBytesMax } = UPKEEP_LIMITS;

const [NEWLINE, STAR, DASH, SLASH, SEMICOLON] = [0x0a, 0x2a, 0x2d, 0x2f, 0x3b];
/** For each byte that opens a quote, the one that closes it. */
const CLOSERS = new Uint8Array(256);
for (const pair of ["''", '""', '``', '[]']) CLOSERS[pair.charCodeAt(0)] = pair.charCodeAt(1);

export interface FileStatement {
  /** Without the comments before it, and without its semicolon. */
  readonly sql: string;
  readonly line: number;
}

export class DumpReader {
  /** The line of the first statement that is not UTF-8, apart from its comments. */
  invalidTextLine: number | undefined;
  /** The unfinished statement. */
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #startLine = 1;
  #line = 1;
  /** The byte that ends the current quote or comment, or 0. */
  #closer = 0;
  #previous = 0;

  /** Returns the statements that the chunk completes. */
  add(chunk: Uint8Array): FileStatement[] {
    const statements: FileStatement[] = [];
    let start = 0;
    for (let end = this.#findEnd(chunk, 0); end >= 0; end = this.#findEnd(chunk, end + 1)) {
      const statement = this.#statementWith(chunk.subarray(start, end));
      if (/^create\b/i.test(statement.sql) && isInsideTrigger([...tokensOf(statement.sql)]))
        continue;
      if (statement.sql !== '') statements.push(statement);
      [this.#parts, this.#bytes, this.#startLine, start] = [[], 0, this.#line, end + 1];
    }
    this.#parts.push(chunk.subarray(start));
    this.#bytes += chunk.length - start;
    if (this.#bytes <= dumpStatementBytesMax) return statements;
    throw new Error(
      `a statement after line ${this.#startLine} has over ${dumpStatementBytesMax} bytes`,
    );
  }

  /** The last statement needs no semicolon. */
  end(): FileStatement[] {
    const statement = this.#statementWith(new Uint8Array(0));
    return statement.sql === '' ? [] : [statement];
  }

  /** The position of the next semicolon outside quotes and comments, or -1. */
  #findEnd(chunk: Uint8Array, from: number): number {
    for (let at = from; at < chunk.length; at++) {
      const byte = chunk[at]!;
      const previous = this.#previous;
      const closer = this.#closer;
      if (byte === NEWLINE) this.#line++;
      else if (byte === 0) throw new Error(`line ${this.#line} has a NUL byte: save it as UTF-8`);
      if (closer !== 0) {
        if (byte === closer && (closer !== SLASH || previous === STAR)) this.#closer = 0;
      } else if (byte === DASH && previous === DASH) this.#closer = NEWLINE;
      else if (byte === STAR && previous === SLASH) this.#closer = SLASH;
      else this.#closer = CLOSERS[byte]!;
      this.#previous = closer === this.#closer ? byte : 0;
      if (closer === 0 && byte === SEMICOLON) return at;
    }
    return -1;
  }

  #statementWith(last: Uint8Array): FileStatement {
    const bytes = Buffer.concat([...this.#parts, last]);
    const isValid = isUtf8(bytes);
    const text = isValid ? bytes.toString() : withStringsAsBytes(bytes);
    const [{ start } = { start: text.length }] = tokensOf(text);
    const line = this.#startLine + text.slice(0, start).split('\n').length - 1;
    if (!isValid && hasInvalidToken(bytes)) this.invalidTextLine ??= line;
    return { sql: text.slice(start), line };
  }
}

const hasInvalidToken = (statement: Buffer): boolean =>
  [...tokensOf(statement.toString('latin1'))].some(
    ({ text }) => !isUtf8(Buffer.from(text, 'latin1')),
  );

/** The drivers take SQL only as a string, but SQLite stores any bytes as text. */
function withStringsAsBytes(statement: Buffer): string {
  const text = replaceTokens(statement.toString('latin1'), (token) => {
    const bytes = Buffer.from(nameOf(token), 'latin1');
    if (token.type !== 'string' || isUtf8(bytes)) return undefined;
    return `(CAST(x'${bytes.toString('hex')}' AS TEXT))`;
  });
  return Buffer.from(text, 'latin1').toString();
}
