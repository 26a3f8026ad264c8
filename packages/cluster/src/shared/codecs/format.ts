/*
 * The format of the codec and snapshot helpers: UTF-8 text, cut into chunks between characters.
 *
 * The json helpers write exactly what `JSON.stringify` does. The value helpers write the same for a
 * value that JSON can represent, and extend the syntax for the others:
 *
 *   undefined  NaN  Infinity  -Infinity  -0
 *   Map[key,value,key,value]     Set[item,item]
 *   Date[1767225600000]          milliseconds since 1970; NaN for an invalid date
 *   BigInt["-12"]                decimal
 *   Uint8Array["AQID","BA=="]    base64, in any number of parts; likewise Buffer[...]
 *   NullPrototype{"key":value}   an object made by `Object.create(null)`
 *
 * The extensions are syntax errors in JSON (except -0), so no JSON text can be mistaken for one,
 * and a JSON parser fails on them instead of returning a wrong value.
 *
 * Format 2 is for a snapshot whose state refers to an object more than once. It begins with
 * `MARKED_FORMAT`, and each occurrence of such an object follows a mark with its number:
 *
 *   CR digits CR     in binary, with TAB for 0 and LF for 1; numbered from 0 by first occurrence
 *
 * A later occurrence is a copy, which the reader replaces. Marks are white space, so JSON parsers and
 * releases up to 0.5.0 read the copies. From a cycle or `COPIED_CHARS_MAX` on, the word `Reference`
 * takes the place of each copy, and they fail.
 */

/** The types that are written as a name followed by a list. */
export type ListTag = 'Map' | 'Set' | 'Date' | 'BigInt' | 'Uint8Array' | 'Buffer';

export const NULL_PROTOTYPE_TAG = 'NullPrototype';

/** Precedes a command that uses the extensions, so that all others go straight to `JSON.parse`. */
export const EXTENDED_COMMAND_MARK = '~';

/** A chunk ends once it has this many characters. Chunks stay below 256 KiB. */
export const CHUNK_CHARS = 32 * 1024;

export const MARKED_FORMAT = '\r\r\t\n\r\r\n\t';
export const REFERENCE = 'Reference';
/** The copies of a snapshot may be this much longer than the rest of it so far. */
export const COPIED_CHARS_MAX = 16 * 1024 * 1024;

export const markOf = (number: number): string =>
  `\r${number.toString(2).replaceAll('0', '\t').replaceAll('1', '\n')}\r`;

/** @returns NaN unless the text between two CRs is a number */
export const numberOfMark = (digits: string): number =>
  /^[\t\n]+$/.test(digits)
    ? Number.parseInt(digits.replaceAll('\t', '0').replaceAll('\n', '1'), 2)
    : NaN;

/**
 * For comparing snapshots, which may be of any format. Equal states need not share the same objects:
 * a restored one has its own copy of the program's constants.
 */
export function* withoutMarks(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  const CR = 13;
  let isMarked: boolean | undefined;
  for (const chunk of chunks) {
    isMarked ??= String.fromCharCode(...chunk.subarray(0, MARKED_FORMAT.length)) === MARKED_FORMAT;
    yield isMarked ? chunk.filter((byte) => byte > CR) : chunk;
  }
}
