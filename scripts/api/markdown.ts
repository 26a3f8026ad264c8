// Renders the pages of the API reference.
import type { Described, Entry, Member } from './declarations.ts';

export interface Page {
  readonly file: string;
  readonly title: string;
  readonly introduction: string;
  /** What the page's modules export. */
  readonly entries: readonly Entry[];
  /** Types that those mention, and that no module exports. */
  readonly supporting: readonly Entry[];
}

const KINDS: readonly (readonly [Entry['kind'], string])[] = [
  ['function', 'Functions'],
  ['class', 'Classes'],
  ['constant', 'Constants'],
  ['type', 'Types'],
];

const code = (text: string): string => (text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``);

const EXAMPLE = /@example\s+(```[^]*?```)/;

/** The code block of a comment's `@example`, or ''. The manual's tests compile it. */
const exampleIn = (comment: string): string => EXAMPLE.exec(comment)?.[1] ?? '';

/** Converts a doc comment, without its example. */
function prose(comment: string): string {
  return comment
    .replace(EXAMPLE, '')
    .replaceAll(/\{@link (\S+?)\}/g, '`$1`')
    .replaceAll(/(?<=[^.\s])(?=\n@)/g, '.')
    .replaceAll(/@(?:param|typeParam) (\w+)(?: -)?/g, '`$1`:')
    .replaceAll('@deprecated', '**Deprecated.**')
    .replaceAll('@returns', 'Returns')
    .replaceAll('@throws', 'Throws')
    .replaceAll(/docs\/([\w/-]+\.md(?:#[\w-]+)?)/g, '[$1](../$1)')
    .replaceAll(/(?<=\S)\n *(?![\n -])/g, ' ')
    .replaceAll(/\n{3,}/g, '\n\n')
    .trim();
}

function item({ signature, comment }: Described): string {
  const text = prose(comment).replaceAll(/\n+/g, '\n  ');
  return `- ${code(signature)}${text === '' ? '' : ` — ${text}`}`;
}

const byName = (entries: readonly Entry[]): readonly Entry[] =>
  [...entries].sort((a, b) => a.name.localeCompare(b.name, 'en'));

class PageWriter {
  readonly #page: Page;
  readonly #homes: ReadonlyMap<number, readonly [Page, Entry]>;

  constructor(page: Page, homes: ReadonlyMap<number, readonly [Page, Entry]>) {
    this.#page = page;
    this.#homes = homes;
  }

  write(): string {
    const { title, introduction, entries, supporting } = this.#page;
    const parts = KINDS.flatMap(([kind, heading]) =>
      this.#part(
        heading,
        entries.filter((entry) => entry.kind === kind),
      ),
    );
    const blocks = [
      `# ${title}`,
      '<!-- Generated from the doc comments by `npm run generate -- api`. -->',
      introduction,
      this.#mainEntries(),
      ...parts,
      ...this.#part('Types that are not exported', supporting),
    ];
    return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
  }

  #mainEntries(): string {
    const links = byName(this.#page.entries)
      .filter(({ heads }) => heads.some(({ comment }) => exampleIn(comment) !== ''))
      .map(({ id }) => this.#link(id));
    return links.length === 0 ? '' : `Entries with an example: ${links.join(', ')}.`;
  }

  #part(heading: string, entries: readonly Entry[]): readonly string[] {
    if (entries.length === 0) return [];
    return [`## ${heading}`, ...byName(entries).flatMap((entry) => this.#section(entry))];
  }

  #section(entry: Entry): readonly string[] {
    const heading = `### ${entry.name}`;
    if (this.#homes.get(entry.id)![1] !== entry) return [heading, `See ${this.#link(entry.id)}.`];
    const isInherited = ({ ownerId }: Member): boolean =>
      ownerId !== undefined && ownerId !== entry.id && this.#homes.has(ownerId);
    const own = entry.members.filter((member) => !isInherited(member));
    const used = [entry, ...own].flatMap(({ uses }) => uses.map(({ id }) => id));
    const links = [...new Set(used)].filter((id) => id !== entry.id && this.#homes.has(id));
    return [
      heading,
      ...entry.heads.flatMap(({ signature, comment }) => {
        // The members show what a class or an interface inherits.
        const head = signature.replace(/^((?:abstract )?class|interface) \w+(?: .*)?$/, '');
        return [head === '' ? '' : code(head), prose(comment), exampleIn(comment)];
      }),
      [...own.map(item), ...this.#inherited(entry.members.filter(isInherited))].join('\n'),
      links.length === 0 ? '' : `See ${links.map((id) => this.#link(id)).join(', ')}.`,
    ];
  }

  #inherited(members: readonly Member[]): readonly string[] {
    return [...new Set(members.map(({ ownerId }) => ownerId!))].map((id) => {
      const names = members
        .filter(({ ownerId }) => ownerId === id)
        .map(({ signature }) => code(/^[^?:(<]+/.exec(signature)![0]));
      return `- From ${this.#link(id)}: ${[...new Set(names)].join(', ')}`;
    });
  }

  #link(id: number): string {
    const [page, { name }] = this.#homes.get(id)!;
    return `[${name}](${page === this.#page ? '' : page.file}#${name.toLowerCase()})`;
  }
}

/** Returns the text of each file. A name that several pages export is described on the first. */
export function renderPages(pages: readonly Page[]): ReadonlyMap<string, string> {
  const homes = new Map<number, readonly [Page, Entry]>();
  for (const page of pages) {
    for (const entry of [...page.entries, ...page.supporting]) {
      if (!homes.has(entry.id)) homes.set(entry.id, [page, entry]);
    }
  }
  return new Map(pages.map((page) => [page.file, new PageWriter(page, homes).write()]));
}
