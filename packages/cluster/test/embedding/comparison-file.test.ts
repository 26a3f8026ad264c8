import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ComparisonFile, type ComparisonRecord } from '../../src/service/comparison-file.ts';

const VERSION_1 = `{"format":1,"engine":"SQLite 3.49.1","wasMixed":true,"copiedIndex":4,
"differences":[{"peer":2,"index":9,"subjects":["table orders"]}],
"choice":{"index":12,"timeMs":1000,"keep":1,"nodes":[2,3],"copied":[3]}}`;

function load(text: string): ComparisonRecord | undefined {
  const dataDir = mkdtempSync(join(tmpdir(), 'bellwether-comparison-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  writeFileSync(join(dataDir, 'comparison-7.json'), text);
  return new ComparisonFile(dataDir, 7).load();
}

it('reads version 1 of the record of comparisons', () => {
  expect(load(VERSION_1)).toEqual({
    engine: 'SQLite 3.49.1',
    wasMixed: true,
    copiedIndex: 4,
    differences: [{ peer: 2, index: 9, subjects: ['table orders'] }],
    choice: { index: 12, timeMs: 1000, keep: 1, nodes: [2, 3], copied: [3] },
  } satisfies ComparisonRecord);
});

it.each([
  ['of another version', VERSION_1.replace('"format":1', '"format":2')],
  ['of another history', VERSION_1.replace('{', '{"tag":"0badf00d",')],
  ['that is truncated', VERSION_1.slice(0, 40)],
])('ignores a record %s', (_, text) => {
  expect(load(text)).toBeUndefined();
});
