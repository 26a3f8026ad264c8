/* The values that the json and value helpers accept, and their representations. */
import { isDeepStrictEqual, types } from 'node:util';
import { NULL_PROTOTYPE_TAG } from './format.ts';

/** The representation of one value, without that of its children. */
export type Shape =
  /** A literal is JSON, an extension is not. */
  | { readonly kind: 'literal' | 'extension'; readonly text: string }
  | { readonly kind: 'string'; readonly value: string }
  | { readonly kind: 'bytes'; readonly tag: 'Uint8Array' | 'Buffer'; readonly value: Uint8Array }
  | { readonly kind: 'list'; readonly tag: '' | 'Map' | 'Set'; readonly value: Iterable<unknown> }
  | {
      readonly kind: 'object';
      readonly tag: '' | typeof NULL_PROTOTYPE_TAG;
      readonly value: object;
      readonly keys: readonly string[];
    }
  | { readonly kind: 'omitted' }
  | Refusal;

export interface Refusal {
  readonly kind: 'refused';
  /** Completes the sentence "state.users is ...". */
  readonly what: string;
  readonly remedy: string;
}

/**
 * @param key the value's property name or index in its parent
 * @param owner the object of which it is a property; undefined in a list and at the top
 */
export type Dialect = (value: unknown, key: string | number, owner: object | undefined) => Shape;

const OMITTED: Shape = { kind: 'omitted' };
const USE_VALUE_HELPERS = 'use valueCodec(), valueSnapshot() and valueRestore(), which keep it';
const USE_PLAIN_DATA = 'convert it to plain data, and rebuild it in apply() or restore()';
/** Listing the keys of a longer array takes more time than copying and comparing it. */
const SHORT_ARRAY_LENGTH_MAX = 64;

const literal = (text: string): Shape => ({ kind: 'literal', text });
const extension = (text: string): Shape => ({ kind: 'extension', text });
const refuse = (what: string, remedy: string): Refusal => ({ kind: 'refused', what, remedy });

/** Values that come back equal, with the same types. */
export const valueDialect: Dialect = (value) => {
  switch (typeof value) {
    case 'string':
      return { kind: 'string', value };
    case 'number':
      if (!Number.isFinite(value)) return extension(String(value));
      return literal(Object.is(value, -0) ? '-0' : String(value));
    case 'boolean':
      return literal(String(value));
    case 'undefined':
      return extension('undefined');
    case 'bigint':
      return extension(`BigInt["${value}"]`);
    case 'function':
    case 'symbol':
      return refuse(`a ${typeof value}`, 'remove it, or replace it with a name');
    case 'object':
      return value === null ? literal('null') : valueObject(value);
  }
};

function valueObject(value: object): Shape {
  if (isPlainObject(value)) return objectShape(value, '');
  if (Object.getPrototypeOf(value) === null) return objectShape(value, NULL_PROTOTYPE_TAG);
  if (Buffer.isBuffer(value)) return { kind: 'bytes', tag: 'Buffer', value };
  // Any subclass of Date is accepted, because fake timers replace Date with one.
  if (types.isDate(value)) return extraProperty(value) ?? extension(`Date[${value.getTime()}]`);
  const name = classNameOf(value);
  if (name === 'Array' && Array.isArray(value)) return arrayShape(value);
  if (name === 'Uint8Array' && types.isUint8Array(value)) {
    return { kind: 'bytes', tag: name, value };
  }
  if ((name === 'Map' && types.isMap(value)) || (name === 'Set' && types.isSet(value))) {
    return extraProperty(value) ?? { kind: 'list', tag: name, value };
  }
  const isBinary = ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value);
  return refuse(`an instance of ${name}`, isBinary ? 'use a Uint8Array' : USE_PLAIN_DATA);
}

/** The values that `JSON.stringify` accepts, except for those whose content it would lose. */
export const jsonDialect: Dialect = (given, key, owner) => {
  const value = jsonFormOf(given, key);
  if (value === null && types.isDate(given)) return refuse('an invalid Date', USE_VALUE_HELPERS);
  switch (typeof value) {
    case 'number':
      return Number.isFinite(value) ? literal(`${value}`) : refuse(`${value}`, USE_VALUE_HELPERS);
    case 'bigint':
      return refuse('a BigInt', USE_VALUE_HELPERS);
    case 'undefined':
      return owner === undefined ? refuse('undefined', USE_VALUE_HELPERS) : OMITTED;
    case 'function':
      // A method that is a field of an instance is recreated by its constructor.
      if (owner !== undefined && isInstance(owner)) return OMITTED;
      return valueDialect(value, key, owner);
    case 'object':
      return value === null ? literal('null') : jsonObject(value);
    default:
      return valueDialect(value, key, owner);
  }
};

function jsonFormOf(value: unknown, key: string | number): unknown {
  const toJSON = (value as { toJSON?: unknown } | null | undefined)?.toJSON;
  const mayConvert = typeof value === 'object' || typeof value === 'bigint';
  const form: unknown =
    mayConvert && typeof toJSON === 'function' ? toJSON.call(value, String(key)) : value;
  const isBoxed = typeof form === 'object' && types.isBoxedPrimitive(form);
  return isBoxed ? (form as object).valueOf() : form;
}

function jsonObject(value: object): Shape {
  if (Array.isArray(value)) return arrayShape(value);
  if (isRawJson(value)) return literal(value.rawJSON);
  if (!isInstance(value)) return objectShape(value, '');
  const name = classNameOf(value);
  if (types.isMap(value) || types.isSet(value) || types.isUint8Array(value)) {
    const isKept = valueObject(value).kind !== 'refused';
    if (isKept) return refuse(`a ${name}`, USE_VALUE_HELPERS);
    return refuse(`an instance of ${name}`, USE_PLAIN_DATA);
  }
  if (ArrayBuffer.isView(value) || types.isNativeError(value)) {
    return refuse(`an instance of ${name}`, USE_PLAIN_DATA);
  }
  const keys = Object.keys(value);
  if (keys.length > 0 || !hasMethods(value)) return { kind: 'object', tag: '', value, keys };
  return refuse(
    `an instance of ${name} without public fields`,
    `give it a toJSON() method, or ${USE_PLAIN_DATA}`,
  );
}

/** `JSON.rawJSON` exists from Node.js 21. */
function isRawJson(value: object): value is { rawJSON: string } {
  return (JSON as { isRawJSON?: (value: unknown) => boolean }).isRawJSON?.(value) === true;
}

function objectShape(value: object, tag: '' | typeof NULL_PROTOTYPE_TAG): Shape {
  return symbolKey(value) ?? { kind: 'object', tag, value, keys: Object.keys(value) };
}

function arrayShape(value: readonly unknown[]): Shape {
  return irregularArray(value) ?? { kind: 'list', tag: '', value };
}

/** Refuses an array with empty slots or with named properties. */
export function irregularArray(array: readonly unknown[]): Refusal | undefined {
  for (let index = 0; index < array.length; index++) {
    if (array[index] === undefined && !(index in array)) {
      return refuse(`an array with an empty slot at index ${index}`, 'fill it, or use a Map');
    }
  }
  const isLong = array.length > SHORT_ARRAY_LENGTH_MAX;
  if (isLong && isPlainArray(array) && isDeepStrictEqual(array, array.slice())) return undefined;
  return extraProperty(array, array.length);
}

/** @param indexKeys the number of leading keys that are the indexes of an array */
function extraProperty(value: object, indexKeys = 0): Refusal | undefined {
  const key = Object.keys(value)[indexKeys];
  if (key === undefined) return undefined;
  const what = `an instance of ${classNameOf(value)} with the extra property ${JSON.stringify(key)}`;
  return refuse(what, 'move the property to an object');
}

export function symbolKey(value: object): Refusal | undefined {
  for (const key of Object.getOwnPropertySymbols(value)) {
    if (Object.prototype.propertyIsEnumerable.call(value, key)) {
      return refuse(`an object with the key ${String(key)}`, 'use a string as the key');
    }
  }
  return undefined;
}

/** Also true of an object from another realm, such as Jest's sandbox. */
export function isPlainObject(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype) return true;
  if (prototype === null || Object.getPrototypeOf(prototype) !== null) return false;
  return Object.hasOwn(prototype, 'isPrototypeOf');
}

export function isPlainArray(value: object): value is readonly unknown[] {
  if (!Array.isArray(value)) return false;
  return Object.getPrototypeOf(value) === Array.prototype || classNameOf(value) === 'Array';
}

function isInstance(value: object): boolean {
  return Object.getPrototypeOf(value) !== null && !isPlainObject(value);
}

/** An instance with methods but no public fields keeps its state where JSON cannot see it. */
function hasMethods(instance: object): boolean {
  let prototype = Object.getPrototypeOf(instance) as object;
  for (; Object.getPrototypeOf(prototype) !== null; prototype = Object.getPrototypeOf(prototype)) {
    if (Reflect.ownKeys(prototype).some((key) => key !== 'constructor')) return true;
  }
  return false;
}

function classNameOf(value: object): string {
  const prototype = Object.getPrototypeOf(value) as { constructor?: { name?: string } } | null;
  const isClass = prototype !== null && Object.hasOwn(prototype, 'constructor');
  return (isClass && prototype.constructor?.name) || 'an anonymous class';
}
