import { FOUR_LETTER_WORDS } from '../zookeeper/reports/four-letter-words.ts';

/** Expands "*", and drops unknown words. */
export function resolveWords(words: readonly string[]): readonly string[] {
  if (words.includes('*')) return FOUR_LETTER_WORDS;
  const known = words.filter((word) => FOUR_LETTER_WORDS.includes(word));
  return [...new Set(known)].sort();
}

/** Enables `isro` as ZooKeeper does: clients send it to find out whether a server is read-only. */
export function withReadOnlyWord(
  words: readonly string[],
  readOnly: 'refused' | 'served',
): readonly string[] {
  return readOnly === 'served' ? resolveWords([...words, 'isro']) : words;
}
