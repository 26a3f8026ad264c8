import { expect, it, onTestFinished, vi } from 'vitest';
import { realTime } from '@bellwether/basics';
import { PrismaQueue } from '../../src/adapters/prisma-queue.ts';

it("lifts Prisma's maxWait only while the queue moves", async () => {
  const reviews: (() => void)[] = [];
  const spy = vi.spyOn(realTime, 'setTimeout').mockImplementation((review) => {
    reviews.push(review);
    return setTimeout(() => undefined, 0);
  });
  onTestFinished(() => spy.mockRestore());
  const queue = new PrismaQueue();
  const lifted: string[] = [];
  const start = (name: string, beginning: Promise<unknown>) =>
    queue
      .waitFor(beginning)
      .catch(() => 'refused')
      .finally(() => lifted.push(name));
  void start('behind another', new Promise(() => undefined));
  await start('begun', Promise.resolve());
  void start('in an outage', new Promise(() => undefined));
  expect(await start('failed', Promise.reject(new Error('closed')))).toBe('refused');
  for (const review of [reviews[0]!, reviews[2]!]) review();
  expect(lifted).toEqual(['begun', 'failed', 'behind another']);
});
