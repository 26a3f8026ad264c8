import type { GroupKind } from '@bellwether/cluster/internal';

const NOUNS: Readonly<Record<GroupKind, string>> = {
  sqlite: 'database',
  folder: 'folder',
  machine: 'group',
};

/** What users call a group of this kind. A tree has no kind, and a later release may have others. */
export const groupNoun = (kind: GroupKind | undefined): string => (kind && NOUNS[kind]) ?? 'group';
