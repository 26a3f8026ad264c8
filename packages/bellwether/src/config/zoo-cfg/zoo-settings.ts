import { booleanIn } from '../booleans.ts';
import type { Placed } from '../checks.ts';
import type { Findings, Place } from '../findings.ts';
import type { Property } from '../properties.ts';
import { isServerKey, canonicalKey } from './zoo-key-table.ts';

/** Typed access to the keys of a `zoo.cfg`. Invalid values are reported to the findings. */
export class ZooSettings {
  /** The position reported for missing keys. */
  readonly filePlace: Place;
  readonly #findings: Findings;
  readonly #byKey = new Map<string, Property>();

  constructor(properties: readonly Property[], file: string, findings: Findings) {
    this.filePlace = { file, line: 1, column: 1 };
    this.#findings = findings;
    this.add(properties);
  }

  /** Adds properties, which override earlier ones. */
  add(properties: readonly Property[]): void {
    const isWritten = (key: string): boolean => properties.some((property) => property.key === key);
    for (const property of properties) {
      const key = canonicalKey(property.key);
      if (key !== property.key) {
        const advice = 'use that spelling: ZooKeeper itself ignores this one';
        this.#findings.warn(property.place, `${property.key} is read as ${key}`, advice);
        if (isWritten(key)) continue;
      }
      this.#byKey.set(key, { ...property, key });
    }
  }

  properties(): readonly Property[] {
    return [...this.#byKey.values()];
  }

  property(key: string): Property | undefined {
    return this.#byKey.get(key);
  }

  /** The `server.N` lines, including invalid ones. */
  get serverLines(): readonly Property[] {
    return this.properties().filter(({ key }) => isServerKey(key));
  }

  text(key: string): Placed<string> | undefined {
    const property = this.#byKey.get(key);
    return property && { value: property.value, place: property.valuePlace };
  }

  /** A boolean; undefined if missing, empty or invalid. */
  switch(key: string): boolean | undefined {
    const property = this.#byKey.get(key);
    if (property === undefined || property.value === '') return undefined;
    const value = booleanIn(property.value);
    if (value === undefined) {
      const what = `${key} is "${property.value}"`;
      this.#findings.error(property.valuePlace, what, 'it must be true or false');
    }
    return value;
  }

  /** One of `words`, case-insensitively; undefined if missing or invalid. */
  choice<Word extends string>(key: string, words: readonly Word[]): Word | undefined {
    const text = this.text(key);
    if (text === undefined || text.value === '') return undefined;
    const word = words.find((one) => one === text.value.toLowerCase());
    if (word === undefined) {
      const advice = `it must be one of ${words.join(', ')}`;
      this.#findings.error(text.place, `${key} is "${text.value}"`, advice);
    }
    return word;
  }

  /** Like `choice`, for a table's keys or its deprecated values. Returns the value. */
  renamedChoice<Word extends string>(
    key: string,
    table: Readonly<Record<string, Word>>,
  ): Word | undefined {
    const given = this.text(key)?.value.toLowerCase();
    const deprecated = Object.values(table).find((word) => word === given);
    return deprecated ?? table[this.choice(key, Object.keys(table)) ?? ''];
  }

  /**
   * A size in bytes, decimal or hexadecimal as in Java. Larger values are lowered to `max` with a
   * warning. Undefined if missing or invalid.
   */
  bytes(key: string, min: number, max: number): number | undefined {
    const property = this.#byKey.get(key);
    if (property === undefined) return undefined;
    const { value: text, valuePlace: place } = property;
    const value = Number(text.replace(/^#/, '0x'));
    if (!/^(\d+|(0x|#)[\da-f]+)$/i.test(text) || value < min) {
      const advice = `it must be a whole number of bytes from ${min} to ${max}, as 4194304 or 0x400000`;
      this.#findings.error(place, `${key} is "${text}"`, advice);
      return undefined;
    }
    if (value <= max) return value;
    this.#findings.warn(place, `${key} is ${value} bytes`, `the maximum of ${max} is used instead`);
    return max;
  }

  /** An integer from `min` to `max`; undefined if missing or invalid. */
  whole(key: string, min: number, max: number): number | undefined {
    const property = this.#byKey.get(key);
    if (property === undefined) return undefined;
    const value = Number(property.value);
    if (/^-?\d+$/.test(property.value) && value >= min && value <= max) return value;
    const advice = `it must be a whole number from ${min} to ${max}`;
    this.#findings.error(property.valuePlace, `${key} is "${property.value}"`, advice);
    return undefined;
  }
}
