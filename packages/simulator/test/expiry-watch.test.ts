import type { CommittedBatch } from '@bellwether/cluster/internal';
import { JuteWriter } from '@bellwether/protocol';
import { encodeExpiry } from 'bellwether/internal';
import { describe, expect, it } from 'vitest';
import { watchExpiries } from '../src/zookeeper/expiry-watch.ts';

const SESSION = 7;

interface TestEntry {
  readonly kind: 'command' | 'noop';
  readonly term: number;
  readonly payload: Uint8Array;
}

function expiry(decidedIn: number, term: number): TestEntry {
  const writer = new JuteWriter();
  encodeExpiry(writer, SESSION, decidedIn);
  return { kind: 'command', term, payload: writer.copy() };
}

/** A command that is not an expiry. */
const other: TestEntry = { kind: 'command', term: 4, payload: Uint8Array.of(1, 2, 3) };

function batchOf(entries: readonly TestEntry[]): CommittedBatch {
  const before = { index: 0, origin: 3, isOwn: false, sequence: 0, timeMs: 0, payload: undefined };
  const batch = {
    ...before,
    next: () => {
      const entry = entries[batch.index];
      Object.assign(batch, entry, { index: batch.index + 1 });
      return entry !== undefined;
    },
  };
  return batch as unknown as CommittedBatch;
}

/**
 * Applies all entries; the one at `endingIndex` ends the session. Returns where the end was
 * detected, and the expiry responsible.
 */
function endsSeen(entries: readonly TestEntry[], endingIndex: number): string[] {
  const sessions = new Map([[SESSION, { timeoutMs: 800 }]]);
  const seen: string[] = [];
  const batch = watchExpiries(batchOf(entries), sessions, ({ sessionId, term }, { index }, ms) =>
    seen.push(`${sessionId} of ${ms} ms at ${index}, decided in ${term}`),
  );
  while (batch.next()) if (batch.index === endingIndex) sessions.delete(SESSION);
  return seen;
}

describe('the end of a session', () => {
  it('is detected at the expiry that causes it', () => {
    expect(endsSeen([other, expiry(4, 4)], 2)).toEqual(['7 of 800 ms at 2, decided in 4']);
  });

  it('is not attributed to an earlier, ineffective expiry in the same batch', () => {
    expect(endsSeen([expiry(3, 4), other, expiry(4, 4)], 3)).toEqual([
      '7 of 800 ms at 3, decided in 4',
    ]);
  });

  it('is detected at an expiry that should have had no effect', () => {
    expect(endsSeen([expiry(3, 4), expiry(4, 4)], 1)).toEqual(['7 of 800 ms at 1, decided in 3']);
  });

  it('is attributed to its client if the client closes it, before or after an expiry', () => {
    expect(endsSeen([other, expiry(4, 4)], 1)).toEqual([]);
    expect(endsSeen([expiry(3, 4), other], 2)).toEqual([]);
  });
});
