import type { Findings, Place } from '../findings.ts';
import { type JaasToken, jaasTokens } from './jaas-tokens.ts';

/** One login module of a section, with its options. */
export interface JaasModule {
  readonly className: string;
  readonly options: ReadonlyMap<string, string>;
  readonly place: Place;
}

export interface JaasSection {
  readonly name: string;
  readonly modules: readonly JaasModule[];
  readonly place: Place;
}

const FLAGS = ['required', 'requisite', 'sufficient', 'optional'];
const ADVICE = 'a section looks like this: Server { CLASS required NAME="VALUE"; };';

/** Aborts parsing after an error has been reported. */
class Stop extends Error {}

/**
 * Parses a JAAS file (`java.security.auth.login.config`).
 *
 * @param text with normalized line endings
 * @param file for messages
 * @param properties JVM properties, for `${name}` in values
 * @returns undefined after a syntax error, which is reported
 */
export function readJaas(
  text: string,
  file: string,
  findings: Findings,
  properties: ReadonlyMap<string, string> = new Map(),
): readonly JaasSection[] | undefined {
  const reader = new JaasReader(text, file, findings, properties);
  const sections: JaasSection[] = [];
  try {
    while (!reader.isAtEnd) sections.push(reader.section());
    return sections;
  } catch (error) {
    if (error instanceof Stop) return undefined;
    throw error;
  }
}

class JaasReader {
  readonly #tokens: readonly JaasToken[];
  readonly #file: string;
  readonly #findings: Findings;
  readonly #properties: ReadonlyMap<string, string>;
  #next = 0;

  constructor(
    text: string,
    file: string,
    findings: Findings,
    properties: ReadonlyMap<string, string>,
  ) {
    this.#tokens = jaasTokens(text);
    this.#file = file;
    this.#findings = findings;
    this.#properties = properties;
  }

  get isAtEnd(): boolean {
    return this.#token.kind === 'end';
  }

  section(): JaasSection {
    const place = this.#place;
    const name = this.#word('the name of a section');
    const modules: JaasModule[] = [];
    this.#sign('{');
    while (!this.#isSign('}')) modules.push(this.#module());
    this.#sign('}');
    this.#sign(';');
    return { name, modules, place };
  }

  #module(): JaasModule {
    const place = this.#place;
    const className = this.#word('a class or "}"');
    const flag = this.#token;
    if (!FLAGS.includes(this.#word('"required"').toLowerCase())) this.#fail('"required"', flag);
    const options = new Map<string, string>();
    while (!this.#isSign(';')) {
      const option = this.#word('an option or ";"');
      this.#sign('=');
      options.set(option, this.#expanded(this.#word('a value in quotes')));
    }
    this.#sign(';');
    return { className, options, place };
  }

  #expanded(value: string): string {
    return value.replace(/\$\{([^{}]+)\}/g, (_all, name: string) => {
      const found = name === '/' ? '/' : this.#properties.get(name);
      if (found === undefined) {
        const advice = `use a literal value, or set -D${name}=...`;
        this.#findings.error(
          this.#place,
          `a value refers to the undefined property ${name}`,
          advice,
        );
      }
      return found ?? '';
    });
  }

  get #token(): JaasToken {
    const token = this.#tokens[this.#next];
    if (token === undefined) throw new Stop();
    return token;
  }

  get #place(): Place {
    return { file: this.#file, line: this.#token.line, column: 1 };
  }

  #isSign(sign: string): boolean {
    return this.#token.kind === 'sign' && this.#token.text === sign;
  }

  #sign(sign: string): void {
    if (!this.#isSign(sign)) this.#fail(`"${sign}"`, this.#token);
    this.#next += 1;
  }

  #word(expected: string): string {
    const token = this.#token;
    if (token.kind !== 'word') this.#fail(expected, token);
    this.#next += 1;
    return token.text;
  }

  /** A word may be a password, so it is not shown. */
  #fail(expected: string, { kind, text, line }: JaasToken): never {
    const found = kind === 'word' ? 'another word' : kind === 'end' ? text : `"${text}"`;
    const what = `expected ${expected}, found ${found}`;
    this.#findings.error({ file: this.#file, line, column: 1 }, what, ADVICE);
    throw new Stop();
  }
}
