import { type ListTag, NULL_PROTOTYPE_TAG } from './format.ts';

/** A container that is being read. */
export interface Builder {
  readonly closer: ']' | '}';
  /** The result, if that exists before it is complete. */
  readonly container?: object;
  /** An object or a Map gets its keys and values in turn. */
  add(child: unknown): void;
  finish(): unknown;
}

/** @returns undefined if the format has no such container */
export function builderOf(tag: string, opener: '[' | '{'): Builder | undefined {
  if (opener === '{') {
    if (tag === '') return objectBuilder({});
    return tag === NULL_PROTOTYPE_TAG ? objectBuilder(Object.create(null)) : undefined;
  }
  if (tag === '') return collectionBuilder<unknown[]>([], (items, item) => items.push(item));
  return Object.hasOwn(TAGGED, tag) ? TAGGED[tag as ListTag]() : undefined;
}

const TAGGED: Readonly<Record<ListTag, () => Builder>> = {
  Map: () => {
    const map = new Map<unknown, unknown>();
    return pairBuilder(']', map, (key, value) => map.set(key, value));
  },
  Set: () => collectionBuilder(new Set(), (items, item) => items.add(item)),
  Date: () => listBuilder(([timeMs]) => new Date(timeMs as number)),
  BigInt: () => listBuilder(([digits]) => BigInt(digits as string)),
  Uint8Array: () => bytesBuilder((bytes) => bytes),
  Buffer: () => bytesBuilder((bytes) => Buffer.from(bytes.buffer)),
};

function collectionBuilder<T extends object>(
  container: T,
  add: (container: T, item: unknown) => void,
): Builder {
  return { closer: ']', container, add: (item) => add(container, item), finish: () => container };
}

function listBuilder(convert: (items: unknown[]) => unknown): Builder {
  const items: unknown[] = [];
  return { closer: ']', add: (item) => items.push(item), finish: () => convert(items) };
}

function objectBuilder(object: Record<string, unknown>): Builder {
  return pairBuilder('}', object, (key, value) => {
    // Assigning to an inherited name can run a setter (`__proto__`) or hit a frozen prototype.
    if (!((key as string) in object)) object[key as string] = value;
    else Object.defineProperty(object, key as string, { value, ...ORDINARY_PROPERTY });
  });
}

const ORDINARY_PROPERTY = { writable: true, enumerable: true, configurable: true } as const;

function pairBuilder(
  closer: Builder['closer'],
  container: object,
  set: (key: unknown, value: unknown) => void,
): Builder {
  let hasKey = false;
  let key: unknown;
  return {
    closer,
    container,
    add(child) {
      if (hasKey) set(key, child);
      else key = child;
      hasKey = !hasKey;
    },
    finish() {
      if (hasKey) throw new SyntaxError('the encoded value has a key without a value');
      return container;
    },
  };
}

/** The result has an ArrayBuffer of its own, not a part of Node.js's shared pool. */
function bytesBuilder(convert: (bytes: Uint8Array) => Uint8Array): Builder {
  const parts: Uint8Array[] = [];
  return {
    closer: ']',
    add: (base64) => parts.push(Buffer.from(base64 as string, 'base64')),
    finish() {
      const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
      let offset = 0;
      for (const part of parts) {
        bytes.set(part, offset);
        offset += part.length;
      }
      return convert(bytes);
    },
  };
}
