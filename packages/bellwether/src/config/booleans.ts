const WORDS: Readonly<Record<string, boolean>> = {
  true: true,
  yes: true,
  on: true,
  '1': true,
  false: false,
  no: false,
  off: false,
  '0': false,
};

/** Parses common spellings of true and false, case-insensitively; undefined for anything else. */
export function booleanIn(text: string): boolean | undefined {
  return Object.hasOwn(WORDS, text.toLowerCase()) ? WORDS[text.toLowerCase()] : undefined;
}

/** True if a value is false or empty. */
export function isOff(text: string): boolean {
  return text === '' || booleanIn(text) === false;
}
