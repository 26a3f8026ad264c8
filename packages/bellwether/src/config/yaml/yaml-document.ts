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
import { reportSpoilers } from './yaml-spoilers.ts';

export type SettingPath = readonly (string | number)[];

/** Spaces that don't break, as web pages have them, where YAML wants the others. */
const PASTED_SPACES = /(?<=^|[:,{[-])[ \u00A0]*\u00A0[ \u00A0]*/gm;

const isFatal = ({ code }: YAMLParseError): boolean => code !== 'DUPLICATE_KEY';

/** A YAML file whose values know where they were written. */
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
    const isSpoilt = isOdd && reportSpoilers(text, file, findings);
    this.value = isSpoilt ? undefined : this.#read(findings);
  }

  /** Where the value at `path` is, or the nearest group around it that is there. */
  placeOf(path: SettingPath): Place {
    for (let length = path.length; length > 0; length--) {
      const node: unknown = this.#document.getIn(path.slice(0, length), true);
      if (isNode(node) && node.range) return this.#placeAt(node.range[0]);
    }
    return this.#placeAt(this.#document.contents?.range[0] ?? 0);
  }

  /** Where the key itself is, the last part of `path`. */
  placeOfKey(path: SettingPath): Place {
    const parent: unknown = path.length > 1 ? this.#document.getIn(path.slice(0, -1), true) : null;
    const map = path.length > 1 ? parent : this.#document.contents;
    if (isMap(map)) {
      const pair = map.items.find(({ key }) => isScalar(key) && String(key.value) === path.at(-1));
      if (pair && isScalar(pair.key) && pair.key.range) return this.#placeAt(pair.key.range[0]);
    }
    return this.placeOf(path);
  }

  /** How a scalar is written, without its quotes; undefined when there is none. */
  sourceOf(path: SettingPath): string | undefined {
    const node: unknown = this.#document.getIn(path, true);
    return isScalar(node) && node.value !== null ? node.source : undefined;
  }

  /** `{{ x }}` without quotes is a group whose key is a group. */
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
      findings.error(place, 'a key is written twice', 'keep one of them');
    }
    // The first says where the file stops being YAML, and the others follow from that.
    const first = errors.find(isFatal);
    if (first !== undefined) {
      const what = `this is not YAML: ${first.message}`;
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
      findings.error(place, 'a key is a group or a list', 'write the name of a setting');
      return undefined;
    }
    const star = this.#brokenAlias();
    if (star !== undefined) {
      // It may be a password, so it is not shown.
      const what =
        'a value that begins with * stands for another one, and there is none of that name';
      findings.error(this.#placeAt(star.range?.[0] ?? 0), what, 'put it in quotes if it is a text');
      return undefined;
    }
    try {
      return this.#document.toJS() as unknown;
    } catch (error) {
      const what = error instanceof Error ? error.message : String(error);
      findings.error(this.#placeAt(0), what, 'write the values out');
      return undefined;
    }
  }

  #placeAt(offset: number): Place {
    const { line, col } = this.#lines.linePos(offset);
    return { file: this.file, line: Math.max(1, line), column: Math.max(1, col) };
  }
}
