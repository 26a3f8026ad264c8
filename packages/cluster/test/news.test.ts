import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { LIMITS } from '../src/shared/limits.ts';
import type { ToService } from '../src/shared/messages.ts';
import { DeferredReports } from '../src/consensus/channel/deferred-reports.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const note = { event: 'peerConnected' } as const;
const event = (text: string) => ({ type: 'event', text, note }) as const;

function fixture() {
  const told: ToService[] = [];
  let reports = 0;
  const status = () => event(`status ${(reports += 1)}`);
  return { told, reports: new DeferredReports((message) => told.push(message), status) };
}

it('sends deferred reports together, with the current status once', () => {
  const { told, reports } = fixture();
  reports.addStatus();
  reports.add(event('lost'));
  reports.addStatus();
  reports.add(event('found'));
  vi.advanceTimersByTime(LIMITS.reportDelayMs - 1);
  expect(told).toEqual([]);
  vi.advanceTimersByTime(1);
  expect(told).toEqual([event('lost'), event('found'), event('status 1')]);
  vi.advanceTimersByTime(1000);
  expect(told).toHaveLength(3);
  reports.add(event('lost again'));
  vi.advanceTimersByTime(LIMITS.reportDelayMs);
  expect(told.slice(3)).toEqual([event('lost again')]);
});

it('flushes pending reports on request, and only once', () => {
  const { told, reports } = fixture();
  reports.add(event('last'));
  reports.flush();
  expect(told).toEqual([event('last')]);
  vi.advanceTimersByTime(1000);
  expect(told).toHaveLength(1);
});

it('lets no status overtake the events that explain it', () => {
  const { told, reports } = fixture();
  reports.add(event('the disk is outdated'));
  reports.addStatus();
  reports.sendStatus();
  expect(told).toEqual([event('the disk is outdated'), event('status 1')]);
  vi.advanceTimersByTime(1000);
  expect(told).toHaveLength(2);
});
