import type { Dialect, Refusal, Shape } from './dialects.ts';
import { COPIED_CHARS_MAX, MARKED_FORMAT, markOf, REFERENCE } from './format.ts';
import { SmallJson } from './small-json.ts';

const encoder = new TextEncoder();
const PATH_STEPS_MAX = 24;
const PATH_KEY_CHARS_MAX = 60;

/** A container whose children are being written. */
interface Frame {
  /** The value before any `toJSON` call. */
  readonly source: unknown;
  readonly shape: Shape & { kind: 'list' | 'object' };
  /** The keys of an object, the items of a list, or the keys and values of a Map in turn. */
  readonly children: Iterator<unknown>;
  /** The position of the current child, and its property name or Map key. */
  index: number;
  key: unknown;
  /** No child has been written yet. */
  isEmpty: boolean;
}

export interface WriterOptions {
  readonly dialect: Dialect;
  /** For error messages: the public function, and its name for the value. */
  readonly helper: string;
  readonly root: string;
  readonly chunkChars: number;
  /** The objects to mark, which makes it format 2. */
  readonly shared?: ReadonlySet<unknown> | undefined;
  /** Whether it may write `REFERENCE`, which is not JSON. */
  readonly mayRefer?: boolean;
}

export interface Encoded {
  readonly chunks: readonly Uint8Array[];
  /** False if the text uses an extension. */
  readonly isJson: boolean;
}

/**
 * Encodes a value (see format.ts) as chunks of bounded size, each of which is valid UTF-8.
 *
 * @throws TypeError with the path of the first part that the dialect refuses
 */
export function encodeValue(value: unknown, options: WriterOptions): Encoded {
  return new Writer(options).write(value);
}

/** Keeps its own stack, so the depth of a value is not limited by the call stack. */
class Writer {
  readonly #options: WriterOptions;
  /** Escapes make a piece up to six times longer than this. */
  readonly #pieceChars: number;
  readonly #smallJson: SmallJson;
  readonly #stack: Frame[] = [];
  readonly #ancestors = new Set<unknown>();
  readonly #chunks: Uint8Array[] = [];
  /** Of the shared objects that have been written. */
  readonly #numbers = new Map<unknown, number>();
  #text = '';
  #isJson = true;
  /** The depth of the stack at which the outermost open copy began. */
  #copyDepth = Infinity;
  /** For further copies. After a reference there are none, because no reader needs them. */
  #copyCharsLeft = COPIED_CHARS_MAX;

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#pieceChars = Math.ceil(options.chunkChars / 2);
    this.#smallJson = new SmallJson(this.#pieceChars, options.shared);
  }

  write(value: unknown): Encoded {
    if (this.#options.shared !== undefined) this.#append(MARKED_FORMAT);
    this.#writeValue(value, '', undefined);
    for (let frame = this.#stack.at(-1); frame !== undefined; frame = this.#stack.at(-1)) {
      this.#advance(frame);
    }
    this.#chunks.push(encoder.encode(this.#text));
    return { chunks: this.#chunks, isJson: this.#isJson };
  }

  /** Writes the next child of the innermost container, or closes it. */
  #advance(frame: Frame): void {
    const { shape } = frame;
    const child = frame.children.next();
    if (this.#stack.length <= this.#copyDepth) this.#copyDepth = Infinity;
    frame.index += 1;
    if (child.done === true) {
      this.#append(shape.kind === 'object' ? '}' : ']');
      this.#ancestors.delete(frame.source);
      this.#stack.pop();
    } else if (shape.kind === 'object') {
      const key = child.value as string;
      frame.key = key;
      this.#writeValue((shape.value as Record<string, unknown>)[key], key, frame);
    } else {
      if (frame.index % 2 === 0) frame.key = child.value;
      this.#writeValue(child.value, frame.index, frame);
    }
  }

  #writeValue(value: unknown, key: string | number, parent: Frame | undefined): void {
    if (this.#mustRefer(value)) return this.#refer(value, key, parent!);
    const owner = parent?.shape.kind === 'object' ? parent.shape.value : undefined;
    const shape: Shape = this.#smallJson.accepts(value)
      ? { kind: 'literal', text: JSON.stringify(value) }
      : this.#options.dialect(value, key, owner);
    if (shape.kind === 'omitted') return;
    if (shape.kind === 'refused') throw this.#errorOf(shape);
    if (parent !== undefined) this.#beginChild(parent, key);
    if (this.#options.shared?.has(value) === true) this.#mark(value);
    if (shape.kind === 'extension' || ('tag' in shape && shape.tag !== '')) this.#isJson = false;
    if ('text' in shape) this.#append(shape.text);
    else if (shape.kind === 'string') this.#writeString(shape.value);
    else if (shape.kind === 'bytes') this.#writeBytes(shape.tag, shape.value);
    else this.#open(value, shape);
  }

  #mustRefer(value: unknown): boolean {
    if (this.#numbers.size === 0 || this.#options.mayRefer !== true) return false;
    return this.#numbers.has(value) && (this.#copyCharsLeft < 0 || this.#ancestors.has(value));
  }

  #refer(value: unknown, key: string | number, parent: Frame): void {
    this.#beginChild(parent, key);
    this.#append(markOf(this.#numbers.get(value)!) + REFERENCE);
    this.#copyCharsLeft = -Infinity;
    this.#isJson = false;
  }

  #mark(value: unknown): void {
    const numbers = this.#numbers;
    if (numbers.has(value)) this.#copyDepth = Math.min(this.#copyDepth, this.#stack.length);
    else numbers.set(value, numbers.size);
    this.#append(markOf(numbers.get(value)!));
  }

  #beginChild(parent: Frame, key: string | number): void {
    if (!parent.isEmpty) this.#append(',');
    parent.isEmpty = false;
    if (typeof key === 'number') return;
    this.#writeString(key);
    this.#append(':');
  }

  #open(source: unknown, shape: Frame['shape']): void {
    if (this.#ancestors.has(source)) {
      const remedy = 'store an ID instead of the reference';
      throw this.#errorOf({ kind: 'refused', what: 'a circular reference', remedy });
    }
    this.#ancestors.add(source);
    this.#append(shape.tag + (shape.kind === 'object' ? '{' : '['));
    const children = childrenOf(shape);
    this.#stack.push({ source, shape, children, index: -1, key: undefined, isEmpty: true });
  }

  #writeString(value: string): void {
    if (value.length <= this.#pieceChars) return this.#append(JSON.stringify(value));
    this.#append('"');
    for (let start = 0; start < value.length;) {
      let end = start + this.#pieceChars;
      if ((value.codePointAt(end - 1) ?? 0) > 0xffff) end += 1;
      const piece = JSON.stringify(value.slice(start, end)).slice(1, -1);
      // Earlier releases decode each chunk separately, which drops a leading byte order mark.
      this.#append(piece.startsWith('\ufeff') ? `\\ufeff${piece.slice(1)}` : piece);
      start = end;
    }
    this.#append('"');
  }

  #writeBytes(tag: string, value: Uint8Array): void {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    this.#append(`${tag}[`);
    for (let start = 0; start < bytes.length; start += this.#pieceChars) {
      const part = bytes.toString('base64', start, start + this.#pieceChars);
      this.#append(start === 0 ? `"${part}"` : `,"${part}"`);
    }
    this.#append(']');
  }

  #append(piece: string): void {
    if (this.#text.length >= this.#options.chunkChars) {
      this.#chunks.push(encoder.encode(this.#text));
      this.#text = '';
    }
    this.#text += piece;
    this.#copyCharsLeft += this.#copyDepth === Infinity ? piece.length : -piece.length;
  }

  #errorOf({ what, remedy }: Refusal): TypeError {
    const { helper, root } = this.#options;
    const steps = this.#stack.map(stepOf);
    if (steps.length > PATH_STEPS_MAX) {
      steps.splice(PATH_STEPS_MAX / 2, steps.length - PATH_STEPS_MAX, '[...]');
    }
    const path = root + steps.join('');
    return new TypeError(`${helper}() cannot encode ${path}, which is ${what}: ${remedy}`);
  }
}

function childrenOf(shape: Frame['shape']): Iterator<unknown> {
  if (shape.kind === 'object') return shape.keys.values();
  if (shape.tag === 'Map') return keysAndValues(shape.value as Map<unknown, unknown>);
  return shape.value[Symbol.iterator]();
}

function* keysAndValues(map: Map<unknown, unknown>): Generator {
  for (const [key, value] of map) {
    yield key;
    yield value;
  }
}

/** The JavaScript that leads from a container to its current child. */
function stepOf({ shape, index, key }: Frame): string {
  if (shape.kind === 'object') {
    const text = keyText(key) ?? '';
    return /^"[A-Za-z_$][\w$]*"$/.test(text) ? `.${key as string}` : `[${text}]`;
  }
  if (shape.tag === '') return `[${index}]`;
  if (shape.tag === 'Set') return `.values()[${index}]`;
  if (index % 2 === 0) return `.keys()[${index / 2}]`;
  const text = keyText(key);
  return text === undefined ? `.values()[${(index - 1) / 2}]` : `.get(${text})`;
}

/** Undefined for a key that is an object. */
function keyText(key: unknown): string | undefined {
  if (typeof key === 'string') {
    const isLong = key.length > PATH_KEY_CHARS_MAX;
    return JSON.stringify(isLong ? `${key.slice(0, PATH_KEY_CHARS_MAX)}...` : key);
  }
  if (typeof key === 'bigint') return `${key}n`;
  return Object(key) === key ? undefined : String(key);
}
