/* Decodes every file of SQL: imports, the ORMs' migrations, and the input of `bellwether sql`. */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { TextDecoder } from 'node:util';
import { UPKEEP_LIMITS } from '../files/limits.ts';
import { badArgument } from '../sql/parameters.ts';
import { replaceTokens } from '../sql/tokens.ts';
import { DumpReader } from './dump-reader.ts';

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const NO_BYTES = Buffer.alloc(0);
const REMEDY = 'save the file as UTF-8';

/** The bytes do not say which other encoding it is, and a wrong guess would store wrong text. */
export const notUtf8 = (line: number): string =>
  `the statement in line ${line} is not valid UTF-8, and may be in Windows-1252: ${REMEDY}`;

/** PowerShell's `>` writes UTF-16. */
function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff || second === 0) return 'utf-16le';
  return first === 0xfe || first === 0 ? 'utf-16be' : 'utf-8';
}

/** The first bytes of a file as text, only to tell what kind of file it is. */
export const previewOf = (start: Uint8Array): string =>
  new TextDecoder(encodingOf(start)).decode(start).replaceAll('\r', '\n');

/** Converts UTF-16 to UTF-8, and leaves other bytes as they are. */
class Transcoder {
  #decoder: TextDecoder | undefined;
  /** The bytes so far, until there is a line feed. */
  #firstLine: Uint8Array[] | undefined = [];
  #bytes = 0;

  add(chunk: Uint8Array): Uint8Array {
    // A byte order mark is part of a migration's checksum, and SQLite skips it.
    this.#decoder ??= new TextDecoder(encodingOf(chunk), { fatal: true, ignoreBOM: true });
    const bytes = this.#decoded(chunk);
    const held = this.#firstLine;
    if (held === undefined) return bytes;
    held.push(bytes);
    this.#bytes += bytes.length;
    if (!bytes.includes(0x0a) && this.#bytes <= UPKEEP_LIMITS.firstLineBytesMax) return NO_BYTES;
    this.#firstLine = undefined;
    return Buffer.concat(held);
  }

  /** Only a line feed ends a comment, so with carriage returns alone one would hide all the rest. */
  end(): Uint8Array {
    this.#decoded(undefined);
    const text = Buffer.concat(this.#firstLine ?? []).toString('latin1');
    const endsLines = text.includes('\r') && replaceTokens(text, () => '').includes('\r');
    return Buffer.from(endsLines ? text.replaceAll('\r', '\n') : text, 'latin1');
  }

  #decoded(chunk: Uint8Array | undefined): Uint8Array {
    const decoder = this.#decoder;
    if (decoder === undefined || decoder.encoding === 'utf-8') return chunk ?? NO_BYTES;
    try {
      return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch (cause) {
      throw new Error(`the text begins as UTF-16, but is not valid UTF-16: ${REMEDY}`, { cause });
    }
  }
}

export async function* asUtf8(chunks: Chunks): AsyncGenerator<Uint8Array> {
  const transcoder = new Transcoder();
  for await (const chunk of chunks) yield transcoder.add(chunk);
  yield transcoder.end();
}

/** Yields a script's text. @throws Error before the end of a statement that is not valid text */
export async function* decodeScript(chunks: Chunks): AsyncGenerator<string> {
  const [reader, decoder] = [new DumpReader(), new TextDecoder()];
  const checked = (text: string): string => {
    if (reader.invalidTextLine !== undefined) throw new Error(notUtf8(reader.invalidTextLine));
    return text;
  };
  for await (const chunk of asUtf8(chunks)) {
    reader.add(chunk);
    yield checked(decoder.decode(chunk, { stream: true }));
  }
  reader.end();
  yield checked(decoder.decode());
}

export interface SqlFile {
  readonly sql: string;
  /** Why it must not be run. A migration that has already been applied may have such a fault. */
  readonly fault?: string;
}

/** @throws SqlError SQL_BAD_ARGUMENT if the file is not text at all */
export function readSqlFile(file: string): SqlFile {
  const [stored, transcoder, reader] = [readFileSync(file), new Transcoder(), new DumpReader()];
  try {
    const bytes = Buffer.concat([transcoder.add(stored), transcoder.end()]);
    if (!isUtf8(bytes) || bytes.includes(0)) reader.add(bytes);
    reader.end();
    const line = reader.invalidTextLine;
    const sql = bytes.toString();
    return line === undefined ? { sql } : { sql, fault: `${file}: ${notUtf8(line)}` };
  } catch (error) {
    throw badArgument(`${file}: ${(error as Error).message}`);
  }
}
