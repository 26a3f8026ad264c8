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
 */

/** The types that are written as a name followed by a list. */
export type ListTag = 'Map' | 'Set' | 'Date' | 'BigInt' | 'Uint8Array' | 'Buffer';

export const NULL_PROTOTYPE_TAG = 'NullPrototype';

/** Precedes a command that uses the extensions, so that all others go straight to `JSON.parse`. */
export const EXTENDED_COMMAND_MARK = '~';

/** A chunk ends once it has this many characters. Chunks stay below 256 KiB. */
export const CHUNK_CHARS = 32 * 1024;
