/** A position in a configuration file; line and column count from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/**
 * error: the configuration is unusable. warning: usable, but probably not as intended. note:
 * informational.
 */
export type Severity = 'error' | 'warning' | 'note';

export interface Finding {
  readonly severity: Severity;
  readonly place: Place;
  /** The problem or observation. */
  readonly what: string;
  /** The remedy or consequence. */
  readonly advice: string;
  /** Present if a command must recognize it. */
  readonly code?: 'unreadZooKeeperData';
}

/** Collects errors, warnings and notes, so that all can be reported at once. */
export class Findings {
  readonly all: Finding[] = [];

  error(place: Place, what: string, advice: string): void {
    this.#add({ severity: 'error', place, what, advice });
  }

  warn(place: Place, what: string, advice: string, code?: Finding['code']): void {
    this.#add({ severity: 'warning', place, what, advice, ...(code && { code }) });
  }

  note(place: Place, what: string, advice: string): void {
    this.#add({ severity: 'note', place, what, advice });
  }

  /** Ignores duplicates from values that are read twice. */
  #add(finding: Finding): void {
    const { place, what } = finding;
    const isKnown = this.all.some(
      (one) => one.what === what && comparePlaces(one.place, place) === 0,
    );
    if (!isKnown) this.all.push(finding);
  }

  get hasErrors(): boolean {
    return this.all.some((finding) => finding.severity === 'error');
  }

  hasErrorAt(place: Place): boolean {
    return this.of('error').some((finding) => comparePlaces(finding.place, place) === 0);
  }

  /** The findings of one severity, sorted by file and position. */
  of(severity: Severity): readonly Finding[] {
    return this.all
      .filter((finding) => finding.severity === severity)
      .sort((a, b) => comparePlaces(a.place, b.place));
  }
}

/** An invalid configuration. The message lists all errors, one per line. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly findings: readonly Finding[];

  constructor(errors: readonly Finding[]) {
    const count = errors.length === 1 ? '1 error' : `${errors.length} errors`;
    super(`${count} in the configuration\n${errors.map(formatFinding).join('\n')}`);
    this.findings = errors;
  }
}

/** `file:line:column: what: advice` */
export function formatFinding(finding: Finding): string {
  const { file, line, column } = finding.place;
  return `${file}:${line}:${column}: ${finding.what}: ${finding.advice}`;
}

function comparePlaces(a: Place, b: Place): number {
  if (a.file !== b.file) return a.file < b.file ? -1 : 1;
  return a.line - b.line || a.column - b.column;
}
