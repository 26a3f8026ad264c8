import { parseArgs } from 'node:util';
import { parseNumber, select } from '../../options.ts';
import { checkPart } from '../../page.ts';
import type { Contents } from './contents.ts';
import type { Settings } from './turns.ts';

const PARTS = [
  'idle',
  'wal-small',
  'wal-large',
  'journal-small',
  'journal-medium',
  'append',
  'writers',
  'takeover',
  'memory',
  'upload',
] as const;
export type Part = (typeof PARTS)[number];

const FULL = {
  rounds: 5,
  seconds: 2,
  settle: 40,
  files: 100_000,
  'small-mb': 10,
  'medium-mb': 100,
  'large-mb': 5120,
  'append-mb': 200,
  'upload-mb': 1024,
};
type Amount = keyof typeof FULL;
const AMOUNT_MAX = 10_000_000;

const QUICK: Readonly<Record<Amount, number>> = {
  rounds: 1,
  seconds: 1,
  settle: 1,
  files: 1000,
  'small-mb': 1,
  'medium-mb': 10,
  'large-mb': 50,
  'append-mb': 10,
  'upload-mb': 50,
};

const defaults = (name: Amount): string => `(default ${FULL[name]}; quick ${QUICK[name]})`;

export const USAGE = `Measures a program under three replicas of "bellwether run --data", and alone. Needs Linux,
and with the default sizes 50 GB in the temporary directory.

usage: npm run bench -- run-data [options]
  --only NAME,...   of: ${PARTS.slice(0, 5).join(', ')},
                    ${PARTS.slice(5).join(', ')} (default: all)
                    "wal" and "journal" select both of their sizes
  --quick           small defaults, for a trial
  --rounds N        of each measurement ${defaults('rounds')}
  --seconds N       of each turn of a load ${defaults('seconds')}
  --settle N        idle seconds before the memory is read ${defaults('settle')}
  --small-mb N      the small databases ${defaults('small-mb')}
  --medium-mb N     the larger one with a rollback journal ${defaults('medium-mb')}
  --large-mb N      the database of the large folder ${defaults('large-mb')}
  --files N         the other files of the large folder ${defaults('files')}
  --append-mb N     the file that is appended to ${defaults('append-mb')}
  --upload-mb N     the upload ${defaults('upload-mb')}
  --write PART      write the tables into that section of docs/performance.md
  --help            this text`;

export interface Options extends Settings {
  readonly parts: ReadonlySet<Part>;
  readonly settleSeconds: number;
  readonly uploadMb: number;
  readonly folders: Readonly<
    Record<'large' | 'wal-small' | 'journal-small' | 'journal-medium' | 'append', Contents>
  >;
  readonly write: string | undefined;
}

/** Returns undefined for `--help`. */
export function parseOptions(): Options | undefined {
  const text = { type: 'string' } as const;
  const amounts = Object.fromEntries(Object.keys(FULL).map((name) => [name, text]));
  const { values } = parseArgs({
    options: {
      ...(amounts as Record<Amount, typeof text>),
      only: text,
      write: text,
      quick: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return undefined;
  const amount = (name: Amount, min = 1): number => {
    const given = values[name] ?? `${(values.quick ? QUICK : FULL)[name]}`;
    return parseNumber(`--${name}`, given, min, AMOUNT_MAX);
  };
  return {
    parts: new Set(select('--only', PARTS, values.only)),
    rounds: amount('rounds'),
    turnMs: amount('seconds') * 1000,
    settleSeconds: amount('settle', 0),
    uploadMb: amount('upload-mb'),
    folders: {
      large: { database: { journal: 'WAL', mb: amount('large-mb') }, files: amount('files', 0) },
      'wal-small': { database: { journal: 'WAL', mb: amount('small-mb') } },
      'journal-small': { database: { journal: 'DELETE', mb: amount('small-mb') } },
      'journal-medium': { database: { journal: 'DELETE', mb: amount('medium-mb') } },
      append: { logMb: amount('append-mb') },
    },
    write: values.write === undefined ? undefined : checkPart(values.write),
  };
}
