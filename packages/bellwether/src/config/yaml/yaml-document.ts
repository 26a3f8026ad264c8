import {
  type Document,
  isCollection,
  isMap,
  isNode,
  isScalar,
  LineCounter,
  type Node,
  parseDocument,
  visit,
  type YAMLParseError,
} from 'yaml';
import type { Findings, Place } from '../findings.ts';
import { reportTemplate } from '../common-errors.ts';

export type SettingPath = readonly (string | number)[];

/** Non-breaking spaces pasted from web pages, in places where YAML needs ordinary ones. */
const PASTED_SPACES = /(?<=^|[:,{[-])[ \u00A0]*\u00A0[ \u00A0]*/gm;

const isFatal = ({ code }: YAMLParseError): boolean => code !== 'DUPLICATE_KEY';

/** A parsed YAML file that knows the position of each value. */
export class YamlDocument {
  readonly file: string;
  /** Plain data; undefined when the file could not be read as YAML. */
  readonly value: unknown;
  readonly #document: Document.Parsed;
  readonly #lines = new LineCounter();

  constructor(pasted: string, file: string, findings: Findings) {
    const text = pasted.replace(PASTED_SPACES, (spaces) => ' '.repeat(spaces.length));
    this.file = file;
    this.#document = parseDocument(text, { lineCounter: this.#lines, prettyErrors: false });
    const isOdd = this.#document.errors.some(isFatal) || this.#oddKey() !== undefined;
    const isExplained = isOdd && reportSyntaxCause(text, file, findings);
    this.value = isExplained ? undefined : this.#read(findings);
  }

  /** The position of the value at `path`, or of its nearest existing parent. */
  placeOf(path: SettingPath): Place {
    for (let length = path.length; length > 0; length--) {
      const node: unknown = this.#document.getIn(path.slice(0, length), true);
      if (isNode(node) && node.range) return this.#placeAt(node.range[0]);
    }
    return this.#placeAt(this.#document.contents?.range[0] ?? 0);
  }

  /** The position of the last key in `path`. */
  placeOfKey(path: SettingPath): Place {
    const parent: unknown = path.length > 1 ? this.#document.getIn(path.slice(0, -1), true) : null;
    const map = path.length > 1 ? parent : this.#document.contents;
    if (isMap(map)) {
      const pair = map.items.find(({ key }) => isScalar(key) && String(key.value) === path.at(-1));
      if (pair && isScalar(pair.key) && pair.key.range) return this.#placeAt(pair.key.range[0]);
    }
    return this.placeOf(path);
  }

  /** The source text of a scalar, without quotes. */
  sourceOf(path: SettingPath): string | undefined {
    const node: unknown = this.#document.getIn(path, true);
    return isScalar(node) && node.value !== null ? node.source : undefined;
  }

  /** An unquoted `{{ x }}` parses as a mapping whose key is a mapping. */
  #oddKey(): Node | undefined {
    let odd: Node | undefined;
    visit(this.#document, {
      Pair: (_key, { key }) => {
        if (isCollection(key)) odd ??= key;
      },
    });
    return odd;
  }

  #brokenAlias(): Node | undefined {
    let broken: Node | undefined;
    visit(this.#document, {
      Alias: (_key, alias) => {
        if (alias.resolve(this.#document) === undefined) broken ??= alias;
      },
    });
    return broken;
  }

  #read(findings: Findings): unknown {
    const { errors } = this.#document;
    for (const error of errors.filter((one) => !isFatal(one))) {
      const place = this.#placeAt(error.pos[0]);
      findings.error(place, 'duplicate key', 'keep one of them');
    }
    // Report only the first syntax error; the others follow from it.
    const first = errors.find(isFatal);
    if (first !== undefined) {
      const what = `invalid YAML: ${first.message}`;
      findings.error(
        this.#placeAt(first.pos[0]),
        what,
        'correct it; see docs/reference/configuration.md',
      );
      return undefined;
    }
    const odd = this.#oddKey();
    if (odd !== undefined) {
      const place = this.#placeAt(odd.range?.[0] ?? 0);
      findings.error(place, 'a key is a mapping or a list', 'use the name of a setting');
      return undefined;
    }
    const star = this.#brokenAlias();
    if (star !== undefined) {
      // It may be a password, so it is not shown.
      const what = 'a value that begins with * is an alias, but no anchor has that name';
      findings.error(this.#placeAt(star.range?.[0] ?? 0), what, 'quote it if it is a string');
      return undefined;
    }
    try {
      return this.#document.toJS() as unknown;
    } catch (error) {
      const what = error instanceof Error ? error.message : String(error);
      findings.error(this.#placeAt(0), what, 'replace the aliases with their values');
      return undefined;
    }
  }

  #placeAt(offset: number): Place {
    const { line, col } = this.#lines.linePos(offset);
    return { file: this.file, line: Math.max(1, line), column: Math.max(1, col) };
  }
}

/**
 * Finds the likely cause of a syntax error: template lines, tabs or Markdown fences. The parser
 * often fails only several lines later.
 *
 * @returns whether any were found
 */
function reportSyntaxCause(text: string, file: string, findings: Findings): boolean {
  let isFound = false;
  for (const [at, line] of text.split('\n').entries()) {
    const place = { file, line: at + 1, column: line.search(/\S|$/) + 1 };
    const code = line.replace(/(^|\s)#.*$/, '').trim();
    if (code === '') continue;
    // The rest of the line may hold a password.
    if (reportTemplate(code, place, 'this line has a template placeholder', findings))
      isFound = true;
    else if (/^ *\t/.test(line)) {
      findings.error(place, 'this line is indented with a tab', 'YAML allows only spaces');
      isFound = true;
    } else if (code.startsWith('```')) {
      findings.error(place, `"${code}" is a Markdown fence`, 'remove it');
      isFound = true;
    }
  }
  return isFound;
}
