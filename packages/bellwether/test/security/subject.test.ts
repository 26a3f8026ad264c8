import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { subjectOf } from '@bellwether/basics';
import { describe, expect, test } from 'vitest';
import { derNumber, derSequence } from '../../src/tls/der-writer.ts';
import { ODD_SUBJECTS } from './odd-subjects.ts';

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
/** What a JVM (17.0.21) calls these names; REWRITE=1 asks the one that is here. */
const FIXTURE = pathOf('testdata/subjects.json');

function askJava(): Readonly<Record<string, string>> {
  const input = Object.values(ODD_SUBJECTS).map((der) => `${der.toString('hex')}\n`);
  const output = execFileSync('java', [pathOf('SubjectNames.java')], { input: input.join('') });
  const lines = output.toString('latin1').split('\n');
  const names = lines.map((hex) => Buffer.from(hex, 'hex').swap16().toString('utf16le'));
  return Object.fromEntries(Object.keys(ODD_SUBJECTS).map((what, at) => [what, names[at] ?? '']));
}

/** As much of a certificate as it takes to have a subject. */
function certificateOf(subject: Buffer): Buffer {
  const nothing = derSequence();
  const body = [derNumber(Buffer.from([1])), nothing, nothing, nothing, subject];
  return derSequence(derSequence(...body));
}

describe('the subject of a certificate is written as Java writes it', () => {
  if (process.env['REWRITE'] === '1') {
    writeFileSync(FIXTURE, `${JSON.stringify(askJava(), undefined, 2)}\n`);
  }
  const expected = JSON.parse(readFileSync(FIXTURE, 'utf8')) as Readonly<Record<string, string>>;
  test.each(Object.entries(ODD_SUBJECTS))('%s', (what, der) => {
    expect(subjectOf(certificateOf(der))).toBe(expected[what]);
  });
});
