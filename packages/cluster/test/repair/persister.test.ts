import type { Message, RaftNode, Ready } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import { expect, it } from 'vitest';
import { systemClock } from '../../src/shared/clock.ts';
import { AnswerTimer } from '../../src/shared/detection/answer-timer.ts';
import { Persister } from '../../src/consensus/driver/persister.ts';

it('on a full disk only the newest pending response is kept', () => {
  const flushes: ((error: undefined) => void)[] = [];
  const upkeep = { fullDisk: new Error('ENOSPC') as Error | undefined };
  const sent: unknown[] = [];
  const persisted: number[] = [];
  const owner = {
    work: { onFlushed: () => undefined },
    health: { disk: new AnswerTimer(() => 0) },
    core: { onPersisted: (number: number) => persisted.push(number) } as unknown as RaftNode,
    log: { upkeep, flush: (onDone: () => void) => flushes.push(onDone) } as unknown as Log,
    send: (message: Message) => void sent.push(message),
    onPersisted: () => undefined,
  };
  const persister = new Persister(owner, systemClock, { onFailed: () => {}, onEvent: undefined });
  for (let number = 1; number <= 1000; number += 1) {
    const ready = { number, mustFlush: true, messagesAfterPersist: [number], entries: [] };
    persister.add(ready as unknown as Ready);
    persister.flush();
  }
  upkeep.fullDisk = undefined;
  flushes[0]!(undefined);
  expect([sent, persisted]).toEqual([[1], [1]]);
  persister.flush();
  flushes[1]!(undefined);
  expect([sent, persisted]).toEqual([
    [1, 1000],
    [1, 1000],
  ]);
});
