import { realTime } from '@bellwether/basics';
import { followFakeTimers } from '@bellwether/testbed';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { KINDS_MAX, LINES_MAX } from '../../src/common/log/repeated-lines.ts';
import { createLogger, type Logger, type LogSettings } from '../../src/common/log/logger.ts';

const TEXT: LogSettings = { level: 'info', format: 'text' };
const JSON_LINES: LogSettings = { level: 'info', format: 'json' };

function linesOf(settings: LogSettings, use: (log: Logger) => void): string[] {
  const lines: string[] = [];
  const sink = { write: (line: string) => lines.push(line), nowMs: () => 0 };
  use(createLogger(settings, 'server', sink));
  return lines;
}

const objectsOf = (lines: readonly string[]) =>
  lines.map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);

describe('the log', () => {
  it('is one line of text per message', () => {
    const lines = linesOf(TEXT, (log) => {
      log.info('client connected', { address: '127.0.0.1:9', note: 'two words', none: undefined });
      log.area('raft').warn('slow', { error: new Error('disk'), ids: [1, 2] });
    });
    expect(lines).toEqual([
      '1970-01-01T00:00:00.000Z INFO  server: client connected address=127.0.0.1:9 note="two words"\n',
      '1970-01-01T00:00:00.000Z WARN  raft: slow error=disk ids="[ 1, 2 ]"\n',
    ]);
  });

  it('names an event, and says what to do about it', () => {
    const use = (log: Logger): void => log.event('stalled', 'stalled (disk)', { node: 2 });
    expect(linesOf(TEXT, use)).toEqual([
      '1970-01-01T00:00:00.000Z WARN  server: stalled (disk) node=2 event=stalled ' +
        'advice="check the disk, memory and CPU of this machine"\n',
    ]);
    expect(objectsOf(linesOf(JSON_LINES, use))[0]).toMatchObject({
      event: 'stalled',
      level: 'warn',
      message: 'stalled (disk)',
      node: 2,
    });
  });

  it('drops what is below its level', () => {
    const lines = linesOf({ level: 'error', format: 'text' }, (log) => {
      log.debug('a');
      log.info('b');
      log.warn('c');
      log.event('stalled', 'd');
      log.error('e');
    });
    expect(lines).toEqual(['1970-01-01T00:00:00.000Z ERROR server: e\n']);
  });

  it('is one JSON object per line in the JSON format', () => {
    const lines = linesOf(JSON_LINES, (log) => {
      log.info('slow', { error: new Error('disk'), level: 'forged', big: 5n });
    });
    expect(lines[0]).toMatch(/^\{"time":"1970-01-01T00:00:00.000Z","level":"info",/);
    expect(objectsOf(lines)).toEqual([
      {
        time: '1970-01-01T00:00:00.000Z',
        level: 'info',
        area: 'server',
        message: 'slow',
        error: { name: 'Error', message: 'disk' },
        big: '5',
      },
    ]);
  });
});

describe('user-supplied text in a log', () => {
  // Every kind of line ending, a colour code, a C1 control and a bidirectional override.
  const hostile = 'a\nb\r\u2028c\u0085\u001b[31m\u009b2J\u202ed\0';

  it.each(['text', 'json'] as const)('stays text on one line of %s', (format) => {
    const lines = linesOf({ level: 'info', format }, (log) => {
      log.info(`path ${hostile}`, { value: hostile, nested: [{ path: hostile }] });
      log.info('an error', { error: new Error(hostile) });
    });
    expect(lines).toHaveLength(2);
    for (const line of lines) expect(line.slice(0, -1)).toMatch(/^[\x20-\x7e]+$/);
    if (format === 'json') expect(objectsOf(lines)[0]).toMatchObject({ value: hostile });
  });

  it('keeps non-ASCII letters, and is truncated', () => {
    const [line = ''] = linesOf(TEXT, (log) =>
      log.info('x', { path: `/Zürich/日本/${'y'.repeat(1e6)}` }),
    );
    expect(line).toContain('path=/Zürich/日本/yyy');
    expect(line.length).toBeLessThan(2_200);
  });
});

describe('a repeated line', () => {
  beforeEach(() => {
    onTestFinished(followFakeTimers(realTime));
    vi.useFakeTimers();
  });
  afterEach(() => vi.useRealTimers());

  const refuse = (log: Logger, port: number, host = '10.0.0.1'): void =>
    log.event('badFrame', 'bad frame length', { client: `${host}:${port}`, sessionId: port });

  it('is counted, and logged again with its count at growing intervals', () => {
    const lines = linesOf(JSON_LINES, (log) => {
      for (let second = 0; second < 70; second += 1) {
        refuse(log, second);
        vi.advanceTimersByTime(1_000);
      }
    });
    expect(objectsOf(lines).map(({ repeated, client }) => [client, repeated])).toEqual([
      ['10.0.0.1:0', undefined],
      ['10.0.0.1:9', 9],
      ['10.0.0.1:29', 20],
      ['10.0.0.1:69', 40],
    ]);
  });

  it('is logged as new after a quiet period', () => {
    const lines = linesOf(JSON_LINES, (log) => {
      refuse(log, 1);
      vi.advanceTimersByTime(10_000);
      refuse(log, 2);
    });
    expect(objectsOf(lines).map(({ repeated }) => repeated)).toEqual([undefined, undefined]);
  });

  it('does not suppress other lines until a limit is reached', () => {
    const lines = linesOf(JSON_LINES, (log) => {
      for (let host = 1; host <= 1_000; host += 1) refuse(log, 1, `10.0.0.${host}`);
      log.event('stalled', 'something else');
      vi.advanceTimersByTime(10_000);
    });
    expect(lines).toHaveLength(LINES_MAX + 2);
    expect(objectsOf(lines).at(-1)).toMatchObject({ client: '10.0.0.1000:1', others: 980 });
  });

  it('logs each state change, including a return to an earlier state', () => {
    const lines = linesOf(TEXT, (log) => {
      for (const _ of [1, 2]) {
        log.event('peerLost', 'lost node 2');
        log.event('peerConnected', 'connected to node 2');
      }
    });
    expect(lines).toHaveLength(4);
  });

  it('is not logged again once its condition has ended', () => {
    const lines = linesOf(TEXT, (log) => {
      const isAway = (peer: number): void => {
        log.event('peerUnreachable', `Cannot open channel to ${peer}`, { peer });
      };
      for (const peer of [2, 3, 2, 3, 2]) isAway(peer);
      log.event('peerConnected', 'connected to node 2', { peer: 2 });
      vi.advanceTimersByTime(10_000);
    });
    expect(lines).toHaveLength(4);
    expect(lines.at(-1)).toContain('Cannot open channel to 3 peer=3 repeated=1');
  });

  it('is logged with its count when the log closes', () => {
    const lines = linesOf(TEXT, (log) => {
      for (const port of [1, 2, 3]) refuse(log, port);
      log.event('stopping', 'stopping');
    });
    expect(lines).toHaveLength(3);
    expect(lines[1]).toContain('repeated=2');
  });

  it('uses bounded memory for any input', () => {
    const lines = linesOf(TEXT, (log) => {
      for (let text = 0; text < 3 * KINDS_MAX; text += 1) {
        log.info(`text ${text}`);
        log.info(`text ${text}`);
      }
      expect(vi.getTimerCount()).toBeLessThanOrEqual(KINDS_MAX);
      vi.advanceTimersByTime(10_000);
    });
    expect(lines.filter((line) => line.includes('repeated=1'))).toHaveLength(3 * KINDS_MAX);
  });
});
