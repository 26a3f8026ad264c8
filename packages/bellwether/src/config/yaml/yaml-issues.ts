import { kindOf, suggestion } from '@bellwether/basics';
import { FIRST_ELECTION_RULE } from '@bellwether/cluster/internal';
import { z } from 'zod';
import type { Findings } from '../findings.ts';
import { settingsSchema } from '../settings-schema.ts';
import { reportTemplate } from '../common-errors.ts';
import type { SettingPath, YamlDocument } from './yaml-document.ts';

type Issue = z.core.$ZodIssue;

/** Converts a schema issue into a finding with a position. */
export function reportIssue(issue: Issue, document: YamlDocument, findings: Findings): void {
  const path = issue.path.map((part) => (typeof part === 'symbol' ? String(part) : part));
  if (issue.code === 'unrecognized_keys') {
    for (const key of issue.keys) reportUnknownKey([...path, key], document, findings);
    return;
  }
  const value = valueAt(document.value, path);
  const name = pathName(path);
  const shown = isSecret(path) ? kindOf(value) : show(value);
  const what =
    value === undefined && path.length > 0 ? `${name} is missing` : `${name} is ${shown}`;
  findings.error(document.placeOf(path), what, `it must be ${issue.message}`);
}

/**
 * Secret values are never shown. `superUser` is one, since users sometimes put a password there.
 */
function isSecret(path: SettingPath): boolean {
  return path[0] === 'sasl' || /(password|superUser)$/i.test(String(path.at(-1)));
}

/** Reports unfilled template placeholders, except in passwords, which may contain anything. */
export function reportTemplates(
  document: YamlDocument,
  findings: Findings,
  path: SettingPath = [],
): void {
  const value = valueAt(document.value, path);
  if (isSecret(path)) return;
  if (typeof value === 'string') {
    const what = `${pathName(path)} is ${show(value)}`;
    reportTemplate(value, document.placeOf(path), what, findings);
  } else if (typeof value === 'object' && value !== null) {
    const keys = Array.isArray(value) ? value.keys() : Object.keys(value);
    for (const key of keys) reportTemplates(document, findings, [...path, key]);
  }
}

function reportUnknownKey(path: SettingPath, document: YamlDocument, findings: Findings): void {
  if (pathName(path) === 'firstElection') {
    return findings.error(
      document.placeOfKey(path),
      'firstElection was removed',
      FIRST_ELECTION_RULE,
    );
  }
  const key = String(path.at(-1));
  const advice = suggestion(key, keysAt(path.slice(0, -1)));
  findings.error(document.placeOfKey(path), `unknown setting "${pathName(path)}"`, advice);
}

/** The valid keys of the section at `path`. */
function keysAt(path: SettingPath): readonly string[] {
  let schema: unknown = settingsSchema;
  for (const part of path) {
    schema = unwrapped(schema);
    if (schema instanceof z.ZodArray) schema = schema.element;
    else if (schema instanceof z.ZodObject) schema = (schema.shape as Fields)[String(part)];
  }
  schema = unwrapped(schema);
  return schema instanceof z.ZodObject ? Object.keys(schema.shape) : [];
}

type Fields = Readonly<Record<string, unknown>>;

function unwrapped(schema: unknown): unknown {
  return schema instanceof z.ZodOptional ? schema.unwrap() : schema;
}

/** Formats a path like `peers[2].port`. */
function pathName(path: SettingPath): string {
  if (path.length === 0) return 'the file';
  return path
    .map((part) => (typeof part === 'number' ? `[${part}]` : `.${part}`))
    .join('')
    .replace(/^\./, '');
}

function valueAt(root: unknown, path: SettingPath): unknown {
  let value = root;
  for (const part of path) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = (value as Fields)[String(part)];
  }
  return value;
}

function show(value: unknown): string {
  if (value === null) return 'empty';
  if (Array.isArray(value)) return value.length === 0 ? 'an empty list' : 'a list';
  if (typeof value === 'object') return 'a mapping';
  // JSON cannot represent YAML's .inf and .nan.
  return typeof value === 'number' ? String(value) : JSON.stringify(value);
}
