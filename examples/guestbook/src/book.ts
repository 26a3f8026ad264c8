// The data: a log with one line for each entry, and a folder of pictures.
import { randomUUID } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, truncateSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

export interface Entry {
  readonly name: string;
  readonly message: string;
  /** The name of its file. */
  readonly picture?: string | undefined;
  /** In ISO 8601. */
  readonly time: string;
}

/** The first bytes of each format. SVG is left out, because it can contain scripts. */
const FORMATS = { png: /^\x89PNG/, jpeg: /^\xff\xd8\xff/, gif: /^GIF8/, webp: /^RIFF.{4}WEBP/s };

/** Judges by the bytes, because a client can claim any type. */
export function formatOf(picture: Buffer): string | undefined {
  const start = picture.toString('latin1', 0, 12);
  return Object.entries(FORMATS).find(([, pattern]) => pattern.test(start))?.[0];
}

export class Book {
  readonly #log: string;
  readonly #pictures: string;
  readonly #entries: Entry[];

  constructor(folder: string) {
    this.#log = join(folder, 'entries.jsonl');
    this.#pictures = join(folder, 'pictures');
    mkdirSync(this.#pictures, { recursive: true });
    this.#entries = readLog(this.#log);
  }

  /** The oldest is first. */
  get entries(): readonly Entry[] {
    return this.#entries;
  }

  async add(name: string, message: string, bytes: Buffer | undefined): Promise<void> {
    // The picture is written first, so that a crash leaves no entry without its picture.
    const picture = bytes && (await this.#store(bytes));
    const entry = { name, message, picture, time: new Date().toISOString() };
    appendFileSync(this.#log, `${JSON.stringify(entry)}\n`);
    this.#entries.push(entry);
  }

  /** Returns undefined unless an entry has this picture, so no name leads out of the folder. */
  async picture(name: string): Promise<Buffer | undefined> {
    const isKnown = this.#entries.some(({ picture }) => picture === name);
    return isKnown ? readFile(join(this.#pictures, name)) : undefined;
  }

  async #store(bytes: Buffer): Promise<string> {
    const name = `${randomUUID()}.${formatOf(bytes)}`;
    await writeFile(join(this.#pictures, name), bytes);
    return name;
  }
}

/** Also removes a last line that a crash has cut off. */
function readLog(file: string): Entry[] {
  const bytes = readFileSync(file, { flag: 'a+' });
  const end = bytes.lastIndexOf('\n') + 1;
  if (end < bytes.length) truncateSync(file, end);
  const lines = bytes.toString('utf8', 0, end).split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as Entry);
}
