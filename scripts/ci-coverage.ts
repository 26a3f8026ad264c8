// Checks that the scripts in .ci run every test file and every proof.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFiles, findSuites, PATTERNS, without, type Suites } from './suites.ts';

/** The part of a task of tasks.mjs that says which test files it runs. */
export interface Proof {
  readonly tests?: { readonly suite: string; readonly filters: readonly string[] };
}

export interface Inventory {
  readonly files: readonly string[];
  readonly suites: Suites;
  readonly proofs: Readonly<Record<string, Proof>>;
  /** The text of the CI scripts. */
  readonly scripts: string;
}

/** `npm test`, or `npm run proof -- NAME` and its arguments. */
const COMMAND = /\bnpm (?:test\b|run proof -- ([\w-]+)([^;&|\n]*))/g;

/** Joins continued lines, and removes comments and quoted text. */
function commandsOnly(scripts: string): string {
  return scripts.replaceAll('\\\n', ' ').replaceAll(/"[^"\n]*"|(?<!\S)#.*/g, '');
}

export function findUncovered({ files, suites, proofs, scripts }: Inventory): string[] {
  const problems: string[] = [];
  const covered: string[] = [];
  for (const [command, name, rest = ''] of commandsOnly(scripts).matchAll(COMMAND)) {
    const proof = name === undefined ? { tests: { suite: 'quick', filters: [] } } : proofs[name];
    if (proof === undefined) problems.push(`"${command.trim()}": there is no such proof`);
    if (name !== undefined) covered.push(name);
    const words = rest.split(' ').filter((word) => /^(?!--maxWorkers=)./.test(word));
    // With another option, such as -t or --exclude, a part of the tests may not run.
    if (proof?.tests === undefined || words.some((word) => word.startsWith('-'))) continue;
    const filters = [...proof.tests.filters, ...words];
    for (const filter of filters.length > 0 ? filters : ['']) {
      const found = suites.get(proof.tests.suite)?.filter((file) => file.includes(filter)) ?? [];
      if (found.length === 0) problems.push(`"${command.trim()}": no test matches "${filter}"`);
      covered.push(...found);
    }
  }
  return [
    ...problems,
    ...without(Object.keys(proofs), covered).map((name) => `no CI script runs the proof ${name}`),
    ...without(files, covered).map((file) => `no CI script runs ${file}`),
  ];
}

export function checkCiCoverage(root: string, proofs: Inventory['proofs']): string[] {
  const read = (file: string): string => readFileSync(join(root, file), 'utf8');
  const stale = PATTERNS.filter((pattern) => findFiles(root, [pattern]).length === 0);
  return [
    ...stale.map((pattern) => `scripts/suites.ts: no file matches ${pattern}`),
    ...findUncovered({
      files: findFiles(root, ['**/*.{test,spec,proof,browser}.{ts,tsx,mts,js,mjs}']),
      suites: findSuites(root),
      proofs,
      scripts: findFiles(root, ['.ci/*']).map(read).join('\n'),
    }),
  ];
}
