/*
 * Values as templates write them: numbers and booleans in quotes, "yes" for true, one word where a
 * list may stand, a number for a name. They are unambiguous once it is known what has to stand
 * there.
 */
import { z } from 'zod';
import { booleanIn } from '../booleans.ts';
import type { SettingPath } from './yaml-document.ts';

/** A scalar as it is written in the file, where it is one. */
type Source = (path: SettingPath) => string | undefined;

/** `value` as `schema` wants it, wherever it can only mean that; all else stays as it is. */
export function asMeant(
  value: unknown,
  schema: unknown,
  sourceOf: Source,
  path: SettingPath = [],
): unknown {
  if (schema instanceof z.ZodOptional) return asMeant(value, schema.unwrap(), sourceOf, path);
  if (schema instanceof z.ZodPipe) return asMeant(value, schema.in, sourceOf, path);
  if (schema instanceof z.ZodObject && isRecord(value)) {
    return fieldsAsMeant(value, schema.shape, sourceOf, path);
  }
  if (schema instanceof z.ZodRecord && isRecord(value)) {
    const entries = Object.entries(value).map(([key, one]): [string, unknown] => {
      return [key, asMeant(one, schema.valueType, sourceOf, [...path, key])];
    });
    return Object.fromEntries(entries);
  }
  if (schema instanceof z.ZodArray) return listAsMeant(value, schema, sourceOf, path);
  return scalarAsMeant(value, schema, () => sourceOf(path));
}

/**
 * A group of which all is commented out is none. An empty value may be one that got lost, and
 * stays.
 */
function fieldsAsMeant(
  value: Readonly<Record<string, unknown>>,
  shape: Readonly<Record<string, unknown>>,
  sourceOf: Source,
  path: SettingPath,
): unknown {
  const fields = Object.entries(value).flatMap(([key, one]): [string, unknown][] => {
    const schema = Object.hasOwn(shape, key) ? shape[key] : undefined;
    const isGroup = schema instanceof z.ZodOptional && schema.unwrap() instanceof z.ZodObject;
    if (one === null && isGroup) return [];
    return [[key, asMeant(one, schema, sourceOf, [...path, key])]];
  });
  return Object.fromEntries(fields);
}

function listAsMeant(
  value: unknown,
  { element }: z.ZodArray,
  sourceOf: Source,
  path: SettingPath,
): unknown {
  if (Array.isArray(value)) {
    return value.map((one, at) => asMeant(one, element, sourceOf, [...path, at]));
  }
  if (typeof value !== 'string' || element instanceof z.ZodObject) return value;
  return value.split(',').map((one) => scalarAsMeant(one.trim(), element, () => undefined));
}

function scalarAsMeant(value: unknown, schema: unknown, source: () => string | undefined): unknown {
  if (schema instanceof z.ZodString) return typeof value === 'string' ? value : (source() ?? value);
  if (typeof value !== 'string') return value;
  const text = value.trim();
  // One kind of ours can be `never`: a time.
  if (schema instanceof z.ZodCustom && text === 'never') return Infinity;
  if (schema instanceof z.ZodNumber || schema instanceof z.ZodCustom) {
    return /^-?\d+$/.test(text) ? Number(text) : value;
  }
  if (schema instanceof z.ZodBoolean) return booleanIn(text) ?? value;
  if (!(schema instanceof z.ZodEnum)) return value;
  return schema.options.find((one) => String(one).toLowerCase() === text.toLowerCase()) ?? value;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
