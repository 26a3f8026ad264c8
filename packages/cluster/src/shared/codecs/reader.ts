import { type Builder, builderOf } from './builder.ts';
import { CHUNK_CHARS, MARKED_FORMAT, numberOfMark, REFERENCE } from './format.ts';
import { MarkedObjects } from './references.ts';

const WORDS: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['null', null],
  ['true', true],
  ['false', false],
  ['undefined', undefined],
  ['NaN', NaN],
  ['Infinity', Infinity],
  ['-Infinity', -Infinity],
]);
const WORD = /[\w.+-]*/y;
const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
/** Text up to the next bracket, as long as it is JSON: only its strings have other letters. */
const JSON_RUN = /(?:[\d\s,:.eE+-]+|"[^"\\]*(?:\\.[^"\\]*)*"|true|false|null)*/y;
/** The same up to any mark. */
const UNMARKED_RUN = new RegExp(JSON_RUN.source.replace('\\s', ''), 'y');
/** Limits the search for a container's end, which each of its ancestors has already attempted. */
const LOOKAHEAD_DEPTH_MAX = 8;
const ESCAPE_CHARS_MAX = 6;
const BACKSLASH = 0x5c;

/** The next token that the syntax allows. `first...` also allows the end of the container. */
type Expected = 'value' | 'firstValue' | 'key' | 'firstKey' | 'colon' | 'comma' | 'end';

/**
 * Parses the format of format.ts, and so all JSON, from chunks that may be cut anywhere. It builds
 * the value as the chunks arrive and keeps only an incomplete token between them.
 */
export class Reader {
  readonly #decoder = new TextDecoder();
  readonly #stack: Builder[] = [];
  #expected: Expected = 'value';
  #result: unknown;
  /** The text that has not been consumed, from `#at` on, and the characters before it. */
  #text = '';
  #at = 0;
  #charsBefore = 0;
  /** The beginning of a string whose end has not arrived. */
  #openString: string | undefined;
  /** Set in format 2. */
  #marked: MarkedObjects | undefined;

  /** @throws SyntaxError */
  write(chunk: Uint8Array): void {
    for (let start = 0; start < chunk.length; start += CHUNK_CHARS) {
      const part = chunk.subarray(start, start + CHUNK_CHARS);
      this.#parse(this.#decoder.decode(part, { stream: true }));
    }
  }

  /** @throws SyntaxError if the value is incomplete */
  end(): unknown {
    // The space ends a number or a word at the top level.
    this.#parse(`${this.#decoder.decode()} `);
    if (this.#expected !== 'end') throw new SyntaxError('the encoded value is incomplete');
    return this.#result;
  }

  #parse(more: string): void {
    this.#charsBefore += this.#at;
    this.#text = this.#text.slice(this.#at) + more;
    this.#at = 0;
    while (this.#at < this.#text.length && this.#readToken());
  }

  /** @returns false if the token continues in the next chunk */
  #readToken(): boolean {
    if (this.#openString !== undefined) return this.#readStringRest(this.#openString);
    const char = this.#text[this.#at]!;
    switch (char) {
      case '"':
        if (!this.#expectsKey) this.#checkValueAllowed();
        this.#at += 1;
        return this.#readStringRest('');
      case '[':
      case '{':
        this.#checkValueAllowed();
        if (!this.#readJsonContainer()) this.#open('', char);
        return true;
      case ']':
      case '}':
        this.#close(char);
        return true;
      case ',':
      case ':':
        this.#readSeparator(char);
        return true;
      case '\r':
        return this.#marked === undefined ? this.#readFormat() : this.#readMark(this.#marked);
      case ' ':
      case '\n':
      case '\t':
        this.#at += 1;
        return true;
      default:
        return this.#readWord();
    }
  }

  /** Anywhere else, a CR is white space. */
  #readFormat(): boolean {
    const isStart = this.#charsBefore + this.#at === 0;
    if (isStart && this.#text.startsWith(MARKED_FORMAT)) this.#marked = new MarkedObjects();
    else if (isStart && MARKED_FORMAT.startsWith(this.#text)) return false;
    this.#at += this.#marked === undefined ? 1 : MARKED_FORMAT.length;
    return true;
  }

  #readMark(marked: MarkedObjects): boolean {
    this.#checkValueAllowed();
    const end = this.#text.indexOf('\r', this.#at + 1);
    if (end < 0) return false;
    const number = numberOfMark(this.#text.slice(this.#at + 1, end));
    if (Number.isNaN(number) || !marked.onMark(number)) throw this.#unexpected();
    this.#expected = 'value';
    this.#at = end + 1;
    return true;
  }

  #readStringRest(beginning: string): boolean {
    const text = this.#text;
    let quote = text.indexOf('"', this.#at);
    while (quote >= 0 && this.#isEscaped(quote)) quote = text.indexOf('"', quote + 1);
    const end = quote >= 0 ? quote : this.#endOfCompleteEscapes();
    // JSON.parse also makes a copy; a slice would keep the whole chunk in memory.
    const value = beginning + (JSON.parse(`"${text.slice(this.#at, end)}"`) as string);
    this.#at = quote >= 0 ? end + 1 : end;
    this.#openString = quote >= 0 ? undefined : value;
    if (quote >= 0) this.#add(value);
    return quote >= 0;
  }

  #isEscaped(position: number): boolean {
    let start = position;
    while (start > this.#at && this.#text.charCodeAt(start - 1) === BACKSLASH) start -= 1;
    return (position - start) % 2 === 1;
  }

  /** The end of the text, or the start of an escape sequence that may be cut off. */
  #endOfCompleteEscapes(): number {
    const { length } = this.#text;
    for (let at = Math.max(this.#at, length - ESCAPE_CHARS_MAX); at < length; at++) {
      if (this.#text.charCodeAt(at) === BACKSLASH && !this.#isEscaped(at)) return at;
    }
    return length;
  }

  /** Leaves a container to the faster `JSON.parse` if it is JSON and ends in this chunk. */
  #readJsonContainer(): boolean {
    const text = this.#text;
    const run = this.#marked === undefined ? JSON_RUN : UNMARKED_RUN;
    let depth = 0;
    for (let at = this.#at; depth <= LOOKAHEAD_DEPTH_MAX; at = run.lastIndex) {
      const char = text[at];
      if (char === '[' || char === '{') depth += 1;
      else if (char === ']' || char === '}') depth -= 1;
      else return false;
      if (depth === 0) {
        this.#add(JSON.parse(text.slice(this.#at, at + 1)));
        this.#at = at + 1;
        return true;
      }
      run.lastIndex = at + 1;
      run.test(text);
    }
    return false;
  }

  /** A number, a constant, or the tag of a container. */
  #readWord(): boolean {
    this.#checkValueAllowed();
    WORD.lastIndex = this.#at;
    WORD.test(this.#text);
    const end = WORD.lastIndex;
    if (end === this.#text.length) return false;
    const word = this.#text.slice(this.#at, end);
    const next = this.#text[end];
    if (next === '[' || next === '{') {
      this.#open(word, next);
      return true;
    }
    if (NUMBER.test(word)) this.#add(Number(word));
    else if (WORDS.has(word)) this.#add(WORDS.get(word));
    else if (word === REFERENCE && this.#marked?.expectsCopy === true) this.#add(undefined);
    else throw this.#unexpected();
    this.#at = end;
    return true;
  }

  #readSeparator(char: ',' | ':'): void {
    if (this.#expected !== (char === ',' ? 'comma' : 'colon')) throw this.#unexpected();
    this.#expected = char === ',' && this.#stack.at(-1)?.closer === '}' ? 'key' : 'value';
    this.#at += 1;
  }

  #open(tag: string, opener: '[' | '{'): void {
    const builder = builderOf(tag, opener);
    if (builder === undefined) throw this.#unexpected();
    this.#stack.push(this.#marked?.follow(builder) ?? builder);
    this.#expected = opener === '{' ? 'firstKey' : 'firstValue';
    this.#at += tag.length + 1;
  }

  #close(closer: ']' | '}'): void {
    const builder = this.#stack.pop();
    const mayEnd = this.#expected === 'comma' || this.#expected.startsWith('first');
    if (builder?.closer !== closer || !mayEnd) throw this.#unexpected();
    this.#expected = 'value';
    this.#add(builder.finish());
    this.#at += 1;
  }

  #add(read: unknown): void {
    const value = this.#marked === undefined ? read : this.#marked.resolve(read);
    const parent = this.#stack.at(-1);
    if (parent === undefined) {
      this.#result = value;
      this.#expected = 'end';
    } else {
      parent.add(value);
      this.#expected = this.#expectsKey ? 'colon' : 'comma';
    }
  }

  get #expectsKey(): boolean {
    return this.#expected === 'key' || this.#expected === 'firstKey';
  }

  #checkValueAllowed(): void {
    if (this.#expected !== 'value' && this.#expected !== 'firstValue') throw this.#unexpected();
  }

  #unexpected(): SyntaxError {
    const found = JSON.stringify(this.#text.slice(this.#at, this.#at + 16));
    return new SyntaxError(
      `unexpected ${found} at position ${this.#charsBefore + this.#at}: ` +
        'the data was not written by the json or value helpers',
    );
  }
}
