/** `NAME=VALUE` in a shell file. */
export interface Assignment {
  readonly name: string;
  readonly value: string;
  /** From 1. */
  readonly line: number;
}

export interface ShellFile {
  /** In file order; a later assignment to the same name overrides an earlier one. */
  readonly assignments: readonly Assignment[];
  /**
   * Assignments that only a shell could evaluate: in conditions or loops, or from command output.
   */
  readonly unread: readonly Pick<Assignment, 'name' | 'line'>[];
}

interface Statement {
  readonly words: readonly string[];
  readonly line: number;
}

/** Matches white space, a comment, a word including its quotes, or a character that ends a word. */
const TOKEN =
  /(?:[ \t\r]|\\\n)+|#.*|((?:'[^']*'|"(?:\\[^]|[^"\\])*"|\\[^]|[^\s'"\\;&|<>()])+)|[^]/g;
const ASSIGNMENT = /^([A-Za-z_]\w*)(\+?)=([^]*)$/;
const OPENING = /^(?:if|for|while|until|case|\{)$/;
const CLOSING = /^(?:fi|done|esac|\})$/;

/**
 * Extracts plain assignments and exports from a shell script without running it.
 *
 * @param known variables that the script may use
 */
export function readShellFile(text: string, known: ReadonlyMap<string, string>): ShellFile {
  const variables = new Map(known);
  const assignments: Assignment[] = [];
  const unread: Pick<Assignment, 'name' | 'line'>[] = [];
  let depth = 0;
  for (const { words, line } of statementsOf(text)) {
    depth += words.filter((word) => OPENING.test(word)).length;
    const isPlain = words.every((word) => word === 'export' || ASSIGNMENT.test(word));
    for (const word of words) {
      const [, name, plus, raw = ''] = ASSIGNMENT.exec(word) ?? [];
      if (name === undefined) continue;
      const value = isPlain && depth === 0 ? valueOf(raw, variables) : undefined;
      if (value === undefined) {
        unread.push({ name, line });
        continue;
      }
      const whole = `${plus === '' ? '' : (variables.get(name) ?? '')}${value}`;
      variables.set(name, whole);
      assignments.push({ name, value: whole, line });
    }
    depth -= words.filter((word) => CLOSING.test(word)).length;
  }
  return { assignments, unread };
}

function* statementsOf(text: string): Generator<Statement> {
  let words: string[] = [];
  let start = 1;
  let line = 1;
  for (const [token, word] of text.matchAll(TOKEN)) {
    // Pipes, redirections and subshells become words that are not assignments.
    if (word !== undefined || /^[&|<>()'"]$/.test(token)) {
      if (words.length === 0) start = line;
      words.push(token);
    } else if (token === '\n' || token === ';') {
      yield { words, line: start };
      words = [];
    }
    line += token.split('\n').length - 1;
  }
  yield { words, line: start };
}

const PIECE = /'([^']*)'|"((?:\\[^]|[^"\\])*)"|((?:\\[^]|[^\\'"])+)/g;

/** Expands a word as a shell would; undefined if that needs a real shell. */
function valueOf(raw: string, variables: ReadonlyMap<string, string>): string | undefined {
  const pieces = Array.from(raw.matchAll(PIECE), ([, single, double, bare]) => {
    if (single !== undefined) return single;
    const inQuotes = double !== undefined;
    return expanded(double ?? bare ?? '', inQuotes ? /[$`"\\\n]/ : /[^]/, variables);
  });
  return pieces.includes(undefined) ? undefined : pieces.join('');
}

/** @param escapable the characters that a backslash escapes */
function expanded(
  text: string,
  escapable: RegExp,
  variables: ReadonlyMap<string, string>,
): string | undefined {
  let isPlain = true;
  const value = text.replace(
    /\\([^])|\$(?:\{(\w+)\}|(\w+))|\$[({]|`/g,
    (all, escaped?: string, inBraces?: string, bare?: string) => {
      if (escaped === '\n') return '';
      if (escaped !== undefined) return escapable.test(escaped) ? escaped : all;
      const name = inBraces ?? bare;
      if (name === undefined) isPlain = false;
      return name === undefined ? '' : (variables.get(name) ?? '');
    },
  );
  return isPlain ? value : undefined;
}
