import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';

/** The paths below `directory` with this ending, relative to it and sorted. */
export const filesIn = (directory: string, ending: string): string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .sort();

/** The files in `damaged/<time>/`, without that prefix. */
export const keptIn = (dataDir: string): string[] =>
  filesIn(dataDir, '')
    .filter((name) => /^damaged\/.*\.\w+$/.test(name))
    .map((name) => name.replace(/^damaged\/\w+\//, ''));

/** Flips a bit in the first place where the file holds `text`. */
export function damage(path: string, text: string): void {
  const bytes = readFileSync(path);
  const at = bytes.indexOf(text);
  if (at < 0) throw new Error(`${path} does not hold ${text}`);
  const file = openSync(path, 'r+');
  writeSync(file, Uint8Array.of(bytes[at]! ^ 1), 0, 1, at);
  closeSync(file);
}

/** The file in use that holds `text`. */
export function fileWith(directory: string, ending: string, text: string): string | undefined {
  const names = filesIn(directory, ending).filter((name) => !name.startsWith('damaged'));
  return names
    .map((name) => join(directory, name))
    .find((path) => readFileSync(path).includes(text));
}
