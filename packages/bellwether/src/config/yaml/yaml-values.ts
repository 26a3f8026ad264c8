/*
 * Coerces values as templates write them: quoted numbers and booleans, "yes" for true, one word for
 * a list, a number for a name. The schema makes them unambiguous.
 */
import { z } from 'zod';
import { booleanIn } from '../booleans.ts';
import type { SettingPath } from './yaml-document.ts';

/** Returns the source text of the scalar at `path`. */
type Source = (path: SettingPath) => string | undefined;

/**
 * Coerces `value` to the types of `schema` where that is unambiguous, and leaves the rest
 * unchanged.
 */
export function coerce(
  value: unknown,
  schema: unknown,
  sourceOf: Source,
  path: SettingPath = [],
): unknown {
  if (schema instanceof z.ZodOptional) return coerce(value, schema.unwrap(), sourceOf, path);
  if (schema instanceof z.ZodPipe) return coerce(value, schema.in, sourceOf, path);
  if (schema instanceof z.ZodObject && isRecord(value)) {
    return coerceFields(value, schema.shape, sourceOf, path);
  }
  if (schema instanceof z.ZodRecord && isRecord(value)) {
    const entries = Object.entries(value).map(([key, one]): [string, unknown] => {
      return [key, coerce(one, schema.valueType, sourceOf, [...path, key])];
    });
    return Object.fromEntries(entries);
  }
  if (schema instanceof z.ZodArray) return coerceList(value, schema, sourceOf, path);
  return coerceScalar(value, schema, () => sourceOf(path));
}

/**
 * Drops a section that is entirely commented out. An empty scalar stays, since its value may have
 * been lost.
 */
function coerceFields(
  value: Readonly<Record<string, unknown>>,
  shape: Readonly<Record<string, unknown>>,
  sourceOf: Source,
  path: SettingPath,
): unknown {
  const fields = Object.entries(value).flatMap(([key, one]): [string, unknown][] => {
    const schema = Object.hasOwn(shape, key) ? shape[key] : undefined;
    const isGroup = schema instanceof z.ZodOptional && schema.unwrap() instanceof z.ZodObject;
    if (one === null && isGroup) return [];
    return [[key, coerce(one, schema, sourceOf, [...path, key])]];
  });
  return Object.fromEntries(fields);
}

function coerceList(
  value: unknown,
  { element }: z.ZodArray,
  sourceOf: Source,
  path: SettingPath,
): unknown {
  if (Array.isArray(value)) {
    return value.map((one, at) => coerce(one, element, sourceOf, [...path, at]));
  }
  if (typeof value !== 'string' || element instanceof z.ZodObject) return value;
  return value.split(',').map((one) => coerceScalar(one.trim(), element, () => undefined));
}

function coerceScalar(value: unknown, schema: unknown, source: () => string | undefined): unknown {
  if (schema instanceof z.ZodString) return typeof value === 'string' ? value : (source() ?? value);
  if (typeof value !== 'string') return value;
  const text = value.trim();
  // The only custom schemas are durations, which may be `never`.
  if (schema instanceof z.ZodCustom && text === 'never') return Infinity;
  if (schema instanceof z.ZodNumber || schema instanceof z.ZodCustom) {
    return /^-?\d+$/.test(text) ? Number(text) : value;
  }
  // The only union is a boolean with a third value.
  if (schema instanceof z.ZodBoolean || schema instanceof z.ZodUnion)
    return booleanIn(text) ?? value;
  if (!(schema instanceof z.ZodEnum)) return value;
  return schema.options.find((one) => String(one).toLowerCase() === text.toLowerCase()) ?? value;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
