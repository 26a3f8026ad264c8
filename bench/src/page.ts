import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { UsageError } from './options.ts';

/**
 * The page with all current figures. `--write NAME` replaces the section between `<!-- figures:
 * NAME -->` and `<!-- end of NAME -->`.
 */
const PAGE = fileURLToPath(new URL('../../docs/performance.md', import.meta.url));

export function partsOf(page: string): readonly string[] {
  return [...page.matchAll(/^<!-- figures: (\S+) -->$/gm)].map((match) => match[1]!);
}

/** The page with the named section replaced by `text`. */
export function withPart(page: string, name: string, text: string): string {
  const begin = `<!-- figures: ${name} -->\n`;
  const from = page.indexOf(begin);
  const to = page.indexOf(`<!-- end of ${name} -->`);
  if (from < 0 || to < from) {
    throw new UsageError(
      `--write: there is no section "${name}"; expected one of ${partsOf(page).join(', ')}`,
    );
  }
  return `${page.slice(0, from + begin.length)}\n${text.trim()}\n\n${page.slice(to)}`;
}

/** Validates the section name before the benchmark runs. */
export function checkPart(name: string): string {
  withPart(readFileSync(PAGE, 'utf8'), name, '');
  return name;
}

/** The command that repeats this run, without `--write`. */
export function commandOf(name: string | undefined, args: readonly string[]): string {
  const options = args.filter((arg, i) => arg !== '--write' && args[i - 1] !== '--write');
  const words = name === undefined ? options : [name, ...options];
  return ['npm run bench', ...(words.length === 0 ? [] : ['--', ...words])].join(' ');
}

/** Writes results into the page, with their command and machine. */
export function writePart(name: string, command: string, machine: string, text: string): void {
  const part = `\`${command}\`\n\n${machine}.\n\n${text}`;
  writeFileSync(PAGE, withPart(readFileSync(PAGE, 'utf8'), name, part));
}
