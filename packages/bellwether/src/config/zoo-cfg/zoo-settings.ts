import { booleanIn } from '../booleans.ts';
import type { Placed } from '../checks.ts';
import type { Findings, Place } from '../findings.ts';
import type { Property } from '../properties.ts';
import { isServerKey, meantKey } from './zoo-key-table.ts';

/** The keys of a `zoo.cfg`, read by their type; mistakes go to the findings. */
export class ZooSettings {
  /** For what is missing. */
  readonly filePlace: Place;
  readonly #findings: Findings;
  readonly #byKey = new Map<string, Property>();

  constructor(properties: readonly Property[], file: string, findings: Findings) {
    this.filePlace = { file, line: 1, column: 1 };
    this.#findings = findings;
    this.add(properties);
  }

  /** Those of a second file; they hold over the first's. */
  add(properties: readonly Property[]): void {
    const isWritten = (key: string): boolean => properties.some((property) => property.key === key);
    for (const property of properties) {
      const key = meantKey(property.key);
      if (key !== property.key) {
        const advice = 'write it like that: ZooKeeper itself passes over it';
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

  /** The `server.N` lines, right or wrong. */
  get serverLines(): readonly Property[] {
    return this.properties().filter(({ key }) => isServerKey(key));
  }

  text(key: string): Placed<string> | undefined {
    const property = this.#byKey.get(key);
    return property && { value: property.value, place: property.valuePlace };
  }

  /** Whether something is switched on; undefined when it is missing, empty or wrong. */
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

  /** One of these words, in any letter case. Undefined when it is missing or wrong. */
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

  /**
   * A size in bytes, in decimal or hexadecimal, as Java takes it. More than `max` is `max`, and
   * said. Undefined when it is missing or wrong.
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
    this.#findings.warn(
      place,
      `${key} is ${value} bytes`,
      `${max} is the most there is, and holds`,
    );
    return max;
  }

  /** A whole number from `min` to `max`; undefined when it is missing or wrong. */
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
