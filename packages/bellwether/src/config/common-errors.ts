/*
 * Placeholders of common template languages. Left unfilled, they would be taken for names or
 * numbers, and cause confusing errors elsewhere.
 */
import type { Findings, Place } from './findings.ts';

const TEMPLATES: readonly RegExp[] = [
  /\$\{[^}]*\}?/, // shells, Maven, Spring
  /\{\{.*?(\}\}|$)/, // Helm, Ansible
  /\{%.*?(%\}|$)/, // Jinja's statements
  /<%.*?(%>|$)/, // Chef, Puppet
  /\$\([A-Za-z_]\w*\)/, // Kubernetes
  /\$[A-Z_][A-Z0-9_]+\b/,
  /%[A-Z_][A-Z0-9_]+%/, // Windows
  /@[A-Z_][A-Z0-9_]+@/, // autoconf, CMake
];

/** Returns the first unfilled placeholder in a text. */
export function templateIn(text: string): string | undefined {
  for (const template of TEMPLATES) {
    const left = template.exec(text)?.[0];
    if (left !== undefined) return left;
  }
  return undefined;
}

/** @returns whether a placeholder was reported */
export function reportTemplate(
  text: string,
  place: Place,
  what: string,
  findings: Findings,
): boolean {
  const left = templateIn(text);
  if (left === undefined) return false;
  const advice = `the placeholder ${left} was not filled in; fix the tool that generates this file`;
  findings.error(place, what, advice);
  return true;
}

const WINDOWS_PATH = /^([A-Za-z]:|\\\\)/;
/** Matches C:\data after a format with backslash escapes has removed the backslashes. */
const WITHOUT_BACKSLASHES = /^[A-Za-z]:[^\\/]/;

/** Returns advice if a path is clearly a mistake, such as `~` or a path for another system. */
export function pathAdvice(path: string, platform: NodeJS.Platform = process.platform) {
  if (path === '~' || path.startsWith('~/')) return 'only a shell expands ~: use the full path';
  if (platform !== 'win32') {
    if (!WINDOWS_PATH.test(path)) return undefined;
    return `this is a Windows path, but the system is ${platform}: use one like /var/lib/bellwether`;
  }
  if (!WITHOUT_BACKSLASHES.test(path)) return undefined;
  return 'its backslashes were lost: use slashes (C:/data), or double each backslash';
}
