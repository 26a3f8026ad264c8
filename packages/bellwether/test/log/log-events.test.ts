import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { LOG_EVENTS } from '../../src/common/log/log-events.ts';

const PAGE = new URL('../../../../docs/reference/log-events.md', import.meta.url);

const compare = (a: string, b: string): number => a.localeCompare(b);

describe('the log events', () => {
  it('are those of docs/reference/log-events.md, with their levels', () => {
    const rows = readFileSync(PAGE, 'utf8').matchAll(/^\| `(\w+)` +\| (info|warn|error) +\|/gm);
    const documented = Array.from(rows, ([, event, level]) => `${event} ${level}`);
    const known = Object.entries(LOG_EVENTS).map(([event, { level }]) => `${event} ${level}`);
    expect(documented.toSorted(compare)).toEqual(known.toSorted(compare));
  });
});
