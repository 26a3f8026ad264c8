import { fstatSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { isJournal } from '../../src/common/log/journal.ts';
import { createLogger, type LogFormat } from '../../src/common/log/logger.ts';

function linesIn(format: LogFormat): readonly string[] {
  const lines: string[] = [];
  const sink = { write: (line: string) => lines.push(line), nowMs: () => 0, isJournal: true };
  const log = createLogger({ level: 'info', format }, 'server', sink);
  log.info('fine', { port: 1 });
  log.warn('odd\n<0>forged');
  log.error('bad');
  return lines;
}

describe('the log in the journal', () => {
  it('has a priority on each line, and no timestamp', () => {
    expect(linesIn('text')).toEqual([
      '<6>server: fine port=1\n',
      '<4>server: odd\\n<0>forged\n',
      '<3>server: bad\n',
    ]);
    expect(linesIn('json')[2]).toMatch(/^<3>\{"time":.*"level":"error"/);
  });

  it('is recognised by the stream, and not by an inherited variable', () => {
    const { dev, ino } = fstatSync(2, { bigint: true });
    expect(isJournal(`${dev}:${ino}`, 2)).toBe(true);
    expect(isJournal(`${dev}:${ino + 1n}`, 2)).toBe(false);
    expect(isJournal(undefined, 2)).toBe(false);
  });
});
