/**
 * Says which contents `JSON.stringify` drops, and what to do instead. Undefined if it drops none.
 *
 * @param value one that `JSON.stringify` has accepted
 */
export function describeJsonLoss(value: unknown): string | undefined {
  const loss = findLoss(value, '', 0);
  const examples = '[...set], Object.fromEntries(map) or error.message';
  return (
    loss && `value${loss}, which JSON does not keep. Convert it to plain data, such as ${examples}`
  );
}

/** The search must not overflow the stack on a value that can be stored. */
const DEPTH_MAX = 200;

/** Describes the first part that is lost, such as `.users[2] is NaN`. */
function findLoss(given: unknown, key: string | number, depth: number): string | undefined {
  if (given instanceof Date) return Number.isNaN(+given) ? ' is an invalid Date' : undefined;
  // Their elements are stored.
  if (ArrayBuffer.isView(given) && 'length' in given) return undefined;
  const value = hasToJson(given) ? given.toJSON(String(key)) : given;
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : ` is ${value}`;
  if (typeof value === 'function' || typeof value === 'symbol') return ` is a ${typeof value}`;
  if (typeof value !== 'object' || value === null || depth === DEPTH_MAX) return undefined;
  return Array.isArray(value) ? lossInArray(value, depth + 1) : lossInObject(value, depth + 1);
}

const hasToJson = (value: unknown): value is { toJSON(key: string): unknown } =>
  typeof value === 'object' &&
  value !== null &&
  'toJSON' in value &&
  typeof value.toJSON === 'function';

function lossInArray(array: readonly unknown[], depth: number): string | undefined {
  for (let index = 0; index < array.length; index++) {
    const loss = findLoss(array[index], index, depth);
    if (loss !== undefined) return `[${index}]${loss}`;
  }
  return undefined;
}

function lossInObject(object: object, depth: number): string | undefined {
  const keys = Object.keys(object);
  const prototype = Object.getPrototypeOf(object) as object | null;
  const isInstance = prototype !== null && Object.getPrototypeOf(prototype) !== null;
  if (isInstance && hidesContents(object, keys)) {
    return ` is an instance of ${object.constructor?.name || 'an anonymous class'}`;
  }
  for (const key of keys) {
    const part = (object as Record<string, unknown>)[key];
    // A function in a field of an instance is a method, not data.
    if (typeof part === 'string' || (isInstance && typeof part === 'function')) continue;
    const loss = findLoss(part, key, depth);
    if (loss !== undefined)
      return (/^\w+$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`) + loss;
  }
  return undefined;
}

/** Tags also identify the objects of another realm, which some test runners create. */
function hidesContents(instance: object, keys: readonly string[]): boolean {
  const tag = Object.prototype.toString.call(instance).slice('[object '.length, -1);
  if (['Map', 'Set', 'Error'].includes(tag)) return true;
  return keys.length === 0 && !['Number', 'Boolean', 'String'].includes(tag);
}
