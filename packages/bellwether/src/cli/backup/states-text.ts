import { groupNoun } from '../../common/text/group-noun.ts';
import { textTable } from '../../common/text/text-table.ts';
import { counted } from './restore-text.ts';
import type { StoredState } from './stored-states.ts';

/** A section for each database, folder and state machine. Each begins with an empty line. */
export function statesLines(states: readonly StoredState[]): readonly string[] {
  return states.flatMap((state) => ['', ...textTable(factsOf(state)), ...tableLines(state)]);
}

function factsOf({
  name,
  kind,
  bytes,
  appliedIndex,
  migrations,
  tables,
  folders,
  files,
  note,
}: StoredState): string[][] {
  const about = [
    name,
    kind === 'machine' && 'a state machine of the program',
    tables && counted(tables.length, 'table'),
    files !== undefined && counted(files, 'file'),
    bytes !== undefined && counted(bytes, 'byte'),
    note,
  ];
  const last = migrations?.at(-1);
  const title = last?.name ? `, "${shown(last.name)}",` : '';
  const when = last && `; the last${title} at ${new Date(last.appliedMs).toJSON()}`;
  return [
    [groupNoun(kind), about.filter(Boolean).join(', ')],
    ...(folders?.length ? [['holds', folders.map((it) => `${shown(it)}/`).join(', ')]] : []),
    ...(migrations ? [['migrations', `${migrations.length}${when ?? ''}`]] : []),
    ...(appliedIndex ? [['log index', `${appliedIndex}`]] : []),
  ];
}

function tableLines({ tables = [] }: StoredState): readonly string[] {
  if (tables.length === 0) return [];
  const cells = tables.map(({ name, rows }) => [rows?.toLocaleString('en-US') ?? '-', shown(name)]);
  return ['', ...textTable([['rows', 'table'], ...cells], ['right', 'left'])];
}

/** Escapes the characters of a stored name that a terminal would act on. */
export const shown = (name: string): string =>
  name.replace(/[\p{Cc}\p{Bidi_Control}]/gu, (character) =>
    character < ' '
      ? JSON.stringify(character).slice(1, -1)
      : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
