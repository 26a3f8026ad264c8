import { expect, it, onTestFinished } from 'vitest';
import { joinCluster } from '../../src/app/index.ts';
import {
  acquireLock,
  holderAmong,
  type Metadata,
  type Replica,
  withoutPredecessors,
} from '../../src/run/shared-state.ts';

const replica = (id: string, address?: string, tenure?: number) =>
  ({ id, name: id, address, ...(tenure && { stage: 'running', tenure }) }) as Replica;

it('does not take a replica for the holder once a later one has its host and port', () => {
  const [old, other] = [replica('old', 'x@app1:7400', 7), replica('other', 'y@app1:7402')];
  expect(holderAmong(withoutPredecessors([old, other]))).toBe(old);
  const successor = replica('new', 'z@app1:7400');
  expect(withoutPredecessors([old, other, successor])).toEqual([other, successor]);
});

it('keeps replicas that have no address', () => {
  const replicas = [replica('a'), replica('b')];
  expect(withoutPredecessors(replicas)).toEqual(replicas);
});

it("lets a supervisor write after it has lost the program's lock", async () => {
  const options = { dataDir: ':memory:', log: false, closeOnSignals: false } as const;
  const app = await joinCluster<Metadata | undefined>(options);
  onTestFinished(() => app.close());
  const hold = await acquireLock(app, new AbortController().signal);
  hold.lose('the test says so');
  await app.map('record').set('stage', 'stopped');
  expect(await app.map('record').read('stage')).toBe('stopped');
});
