import { UserError } from '../../common/user-error.ts';

/**
 * The words of a line as a shell has them: spaces part them, quotes keep them together, and a
 * backslash takes the next character as it is.
 *
 * @throws UserError when a quote is not closed
 */
export function splitWords(line: string): readonly string[] {
  const words: string[] = [];
  const pattern = /\s*((?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+)\s*/y;
  while (pattern.lastIndex < line.trimEnd().length) {
    const at = pattern.lastIndex;
    const word = pattern.exec(line)?.[1];
    if (word === undefined) throw new UserError(`there is no end to ${line.slice(at).trim()}`, 2);
    words.push(unquoted(word));
  }
  return words;
}

function unquoted(word: string): string {
  return word.replaceAll(
    /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/g,
    (_all, single, double, escaped) => {
      const text = (single ?? escaped) as string | undefined;
      return text ?? (double as string).replaceAll(/\\(.)/g, '$1');
    },
  );
}
