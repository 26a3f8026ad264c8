import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseCaptures, type Exchange } from './capture.ts';

const TESTDATA = fileURLToPath(new URL('testdata/', import.meta.url));

/** The directories that have captures. */
export const directories: readonly string[] = readdirSync(TESTDATA).sort();

/** Every request of a client, in order, with its replies. */
export function exchangesIn(directory: string): Exchange[] {
  const files = readdirSync(join(TESTDATA, directory));
  const texts = files.map((file) => readFileSync(join(TESTDATA, directory, file), 'utf8'));
  return texts.flatMap(parseCaptures).sort((a, b) => a.order - b.order);
}
